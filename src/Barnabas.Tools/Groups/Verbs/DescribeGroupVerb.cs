using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary><c>barnabas groups describe</c>.</summary>
internal sealed class DescribeGroupVerb : Tool
{
    internal override string Name => "describe";

    internal override string Summary => "Shows a group's offset and lag in each partition, and the total.";

    internal override string[] Examples => ["billing"];

    internal override IEnumerable<Option> Options => [Wide, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Group];

    private Connection Connection { get; } = Connection.ForReading();

    private Argument<string> Group { get; } = Flags.Word("group", "Its name.");

    private Option<bool> Wide { get; } = Presenter.WideFlag();

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        GroupProgress group = await GroupProgress.OfAsync(run, admin, run.Get(Group)).ConfigureAwait(false);
        var partitions = new Listing("Partitions", "Topic", "Partition", "Offset", "End", "Lag", "Client", "Host", "Note")
        {
            Minor = ["Host", "End", "Client", "Note"],
            Summed = "Lag",
        };
        foreach (GroupProgress.Row row in group.Rows!)
        {
            partitions.Add(row.Partition.Topic, row.Partition.Partition, row.Offset, row.End, row.Lag, row.Owner?.ClientId, row.Owner?.Host, row.Note);
        }

        var listing = new Listing("Group", "Group", "Type", "State", "Partitions");
        run.Results.Show(listing.Add(group.Name, group.Type, group.State, partitions), run.Has(Wide));
        return 0;
    }
}
