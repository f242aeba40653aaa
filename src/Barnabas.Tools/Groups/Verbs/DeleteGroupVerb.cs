using System.CommandLine;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Plans;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary><c>barnabas groups delete</c>.</summary>
internal sealed class DeleteGroupVerb : Tool
{
    internal override string Name => "delete";

    internal override string Summary => "Deletes a group without members, and prints the offsets that it had.";

    internal override string[] Examples => ["billing"];

    internal override IEnumerable<Option> Options => [Confirmation.Yes, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Group];

    private Connection Connection { get; } = Connection.ForReporting();

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Argument<string> Group { get; } = Flags.Word("group", "Its name.");

    internal override string RightsOf(Invocation run) => $"Delete on the group {run.Get(Group)}";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        GroupProgress group = await GroupProgress.OfAsync(run, admin, run.Get(Group)).ConfigureAwait(false);
        Plan plan = GroupRemoval.PlanOf(group.Name);
        run.Context.Error.WriteLines(plan.Warnings);
        await Confirmation.RequireAsync(run, plan.Clause!).ConfigureAwait(false);

        // One request deletes groups of every type.
        var outcome = (await admin.DeleteConsumerGroupsAsync([group.Name], null, run.Cancellation).ConfigureAwait(false))[group.Name];
        if (outcome.Error?.Code == ErrorCode.NonEmptyGroup)
        {
            throw new ToolException($"{group.Name} has members, and was not deleted. Stop its consumers first.");
        }

        outcome.EnsureSuccess();
        var listing = new Listing("Deleted offsets", "Topic", "Partition", "Offset");
        Array.ForEach(group.Rows!, row => listing.Add(row.Partition.Topic, row.Partition.Partition, row.Offset));
        run.Results.Show(listing, isWide: false);
        run.Report(group.Name, "no longer exists");
        return 0;
    }
}
