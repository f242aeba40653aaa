using System.CommandLine;
using Barnabas.Operations.Lag;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary><c>barnabas groups list</c>.</summary>
internal sealed class ListGroupsVerb : Tool
{
    internal override string Name => "list";

    internal override string Summary => "Lists the groups of every type, with their state, their total lag, and the age of their oldest unread record.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [Wide, .. Connection.All];

    private Connection Connection { get; } = Connection.ForReading();

    private Option<bool> Wide { get; } = Presenter.WideFlag();

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        GroupProgress[] groups = await GroupProgress.OfAllAsync(run, admin).ConfigureAwait(false);
        GroupPlace[] places = [.. groups.SelectMany(static group => group.Places)];
        LagAges ages = await new LagWatch(admin, run.Context.Time).LookAsync(places, run.Cancellation).ConfigureAwait(false);
        var listing = new Listing("Groups", "Group", "Type", "State", "Lag", "Topics", GroupProgress.AgeColumn(run)) { Minor = ["Topics"] };
        foreach (GroupProgress group in groups)
        {
            var topics = group.Rows?.Select(static row => row.Partition.Topic).Distinct();
            object? age = GroupProgress.AgeCell(run, ages.OldestOf(group.Name));
            listing.Add(group.Name, group.Type, group.State, group.Rows?.Total(static row => row.Lag), topics, age);
        }

        run.Results.Show(listing, run.Has(Wide));
        if (ages.Gap is { } gap)
        {
            run.Context.Error.WriteLine(gap);
        }

        return 0;
    }
}
