using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary><c>barnabas groups list</c>.</summary>
internal sealed class ListGroupsVerb : Tool
{
    internal override string Name => "list";

    internal override string Summary => "Lists the groups of every type, with their state and total lag.";

    internal override string[] Examples => [""];

    internal override IEnumerable<Option> Options => [Wide, .. Connection.All];

    private Connection Connection { get; } = Connection.ForReading();

    private Option<bool> Wide { get; } = Presenter.WideFlag();

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var listing = new Listing("Groups", "Group", "Type", "State", "Lag", "Topics") { Minor = ["Topics"] };
        foreach (GroupProgress group in await GroupProgress.OfAllAsync(run, admin).ConfigureAwait(false))
        {
            var topics = group.Rows?.Select(static row => row.Partition.Topic).Distinct();
            listing.Add(group.Name, group.Type, group.State, group.Rows?.Total(static row => row.Lag), topics);
        }

        run.Results.Show(listing, run.Has(Wide));
        return 0;
    }
}
