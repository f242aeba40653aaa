using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Operations.Lag;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary><c>barnabas groups describe</c>.</summary>
internal sealed class DescribeGroupVerb : Tool
{
    internal override string Name => "describe";

    internal override string Summary =>
        "Shows a group's offset, lag and the age of its oldest unread record in each partition, and where it is stuck or stopped. "
        + "For a Kafka Connect cluster, lists the workers.";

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
        if (group.HasWorkers)
        {
            await ShowWorkersAsync(run, admin, group).ConfigureAwait(false);
            return 0;
        }

        LagAges ages = await new LagWatch(admin, run.Context.Time).WatchAsync([.. group.Places], run.Context.Error.WriteLine, run.Cancellation)
            .ConfigureAwait(false);

        // A member that died just before the first look has missed a heartbeat by now.
        bool looksAgain = group.Owners.Any() && ages.OldestOf(group.Name) is { IsStuck: true };
        GroupProgress later = looksAgain ? await GroupProgress.OfAsync(run, admin, group.Name).ConfigureAwait(false) : group;
        var silent = SilentMembers.Of(group.Owners, later.Owners);
        var partitions = new Listing("Partitions", "Topic", "Partition", "Offset", "End", "Lag", "Client", "Host", "Note", GroupProgress.AgeColumn(run))
        {
            Minor = ["Host", "End", "Client", "Note"],
            Summed = "Lag",
        };
        foreach (GroupProgress.Row row in group.Rows!)
        {
            UnreadRecord? oldest = ages.Find(group.Name, row.Partition);
            string? client = row.Owner is { } owner ? LogBoundsLookup.NameOf(owner) : null;
            string? note = NoteOf(run, group, row, oldest is { IsStuck: true }, silent.OwnerOf(row.Partition) is not null);
            partitions.Add(
                row.Partition.Topic, row.Partition.Partition, row.Offset, row.End, row.Lag, client, row.Owner?.Host, note, GroupProgress.AgeCell(run, oldest));
        }

        var listing = new Listing("Group", "Group", "Type", "State", "Partitions");
        run.Results.Show(listing.Add(group.Name, group.Type, group.State, partitions), run.Has(Wide));
        run.Out.Flush();
        foreach (ConsumerGroupMember member in silent.All)
        {
            run.Report(group.Name, $"has a silent member: {SilentMembers.Explain(member)}");
        }

        ReportStuck(run, group, ages, silent);
        if (ages.Gap is { } gap)
        {
            run.Context.Error.WriteLine(gap);
        }

        return 0;
    }

    private async Task ShowWorkersAsync(Invocation run, IAdminClient admin, GroupProgress group)
    {
        var outcomes = await admin.DescribeClassicGroupsAsync([group.Name], null, run.Cancellation).ConfigureAwait(false);
        ClassicGroupDescription described = outcomes[group.Name].Value;
        var workers = new Listing("Workers", "Client", "Host", "Member") { Minor = ["Member"] };
        foreach (ConsumerGroupMember member in described.Members.OrderBy(static member => member.ClientId, StringComparer.Ordinal))
        {
            workers.Add(member.ClientId, member.Host, member.MemberId);
        }

        var listing = new Listing("Group", "Group", "Type", "State", "Protocol", "Workers");
        run.Results.Show(listing.Add(group.Name, group.Type, $"{described.State}", described.ProtocolType, workers), run.Has(Wide));
    }

    private static string? NoteOf(Invocation run, GroupProgress group, GroupProgress.Row row, bool isStuck, bool isSilent)
    {
        string? standstill = isStuck switch
        {
            // Scripts match on the JSON, which has one word for every standstill.
            true when run.Results.Form == OutputForm.Json => "stuck",
            true when !isSilent => group.Listing.State == GroupState.Empty ? "stopped" : "stuck",
            _ => null,
        };
        string[] notes = [.. new[] { standstill, isSilent ? "member silent" : null, row.Note }.OfType<string>()];
        return notes is [] ? null : string.Join(", ", notes);
    }

    private static void ReportStuck(Invocation run, GroupProgress group, LagAges ages, SilentMembers silent)
    {
        GroupPlace[] stuck =
            [.. group.Places.Where(place => ages.Find(group.Name, place.Partition) is { IsStuck: true } && silent.OwnerOf(place.Partition) is null)];
        if (stuck.MinBy(place => ages.Find(group.Name, place.Partition)!.Timestamp) is { } worst)
        {
            string where = stuck.Length == 1 ? $"{worst.Partition}" : $"{stuck.Length} partitions";
            string command = LagAges.CommandFor(worst.Partition, ages.Find(group.Name, worst.Partition)!);
            string state = group.Listing.State == GroupState.Empty ? $"is stopped in {where}: it has no members" : $"is stuck in {where}";
            string doubt = group.Rows!.First(row => row.Partition == worst.Partition).Owner is { Silence: null } owner
                ? $". Check that {SilentMembers.NameOf(owner)} still runs, which this cluster does not tell"
                : "";
            run.Report(group.Name, $"{state}{doubt}. '{command}' shows the oldest record that waits");
        }
    }
}
