using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas undo</c>.</summary>
internal sealed class UndoTool : Tool
{
    internal override string Name => "undo";

    internal override string Summary =>
        "Brings back a deleted topic, deleted records, earlier values, a group's offsets or a subject from the backup, or finishes an interrupted restore.";

    internal override string[] Examples =>
    [
        "orders --config config/server.properties",
        "prices --config config/server.properties --since 2026-03-02T09:14 --until 2026-03-02T09:40",
        "--group billing --config config/server.properties --since 2026-03-02T09:14",
        "--subject orders-value --config config/server.properties",
        "orders --config config/server.properties --cancel",
    ];

    internal override IEnumerable<Option> Options => [Topics, Point, Group, Subject, Shared.Registry!, Cancel, From, AcceptThrottling, .. Shared.All];

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Argument<string[]> Topic { get; } = Flags.Words("topic", "The names of one or more topics, which are never patterns.");

    private Option<string[]> Topics { get; } =
        Flags.Texts("--topic", "topic", "Names a topic too, and can be repeated. With --group, only the offsets in these topics change.");

    private Option<long?> Point { get; } =
        Flags.LongNumber("--point", "number", "Chooses among several losses, by the number that the command has listed.");

    private Option<string?> Group { get; } =
        Flags.Text("--group", "group", "Gives this group the offsets that it had before the time of --since.");

    private Option<string?> Subject { get; } =
        Flags.Text("--subject", "subject", "Brings back the deleted versions of this subject of the schema registry, with their ids.");

    private Option<bool> AcceptThrottling { get; } = TopicRecovery.ThrottlingFlag();

    private Option<bool> Cancel { get; } = Flags.Switch("--cancel", "Gives up an interrupted restore of the topic, if that loses no records.");

    private Option<string?> From { get; } =
        Flags.Text("--from", "backup", "The id of the backup (default: that of the cluster that owns the store).");

    private RevertFlags Shared { get; } = new()
    {
        Since = Flags.Text(
            "--since", "time", "When the wrong writes to a compacted topic began, when the group was reset, or when the subject was deleted: "
                + "a time such as 2026-01-31T12:00 (UTC), or 2h."),
        Until = Flags.Text("--until", "time", "When the wrong writes ended (default: now). A key that was written later keeps its value."),
        Registry = Flags.Text("--schema-registry", "url", "With --subject, the schema registry (default: the cluster's)."),
        DryRun = Flags.Switch("--dry-run", "Shows what would come back, and changes nothing."),
        AcceptLoss = Flags.Switch("--accept-loss", "Continues although the backup has lost some of the records."),
    };

    internal override string RightsOf(Invocation run) => (run.Get(Group), string.Join(", ", NamesOf(run))) switch
    {
        ({ } group, _) => $"Read on the group {group} and on its topics",
        _ when run.Has(Subject) => "AlterConfigs on the cluster, and Write and AlterConfigs on the subject's topic",
        (_, var topics) when run.Has(Shared.Since) => $"Read and Write on the topic {topics}",
        (_, var topics) => $"Create, Delete, Read, Write, DescribeConfigs and AlterConfigs on the topic {topics}, and Read on its groups",
    };

    internal override async Task<int> RunAsync(Invocation run)
    {
        string[] names = NamesOf(run);
        Option[] ofTopics = [Cancel, Point, Shared.Until, Shared.NearSince.Flag, Shared.NearUntil.Flag, Shared.UndoTombstones];
        if (run.Get(Subject) is { } subject)
        {
            run.Refuse(Subject.Name, [Group, .. ofTopics]);
            long? sinceMs = run.Get(Shared.Since) is { } time ? TimeArguments.Past(Shared.Since.Name, time, run.Context.NowMs) : null;
            return names is [] && !string.IsNullOrWhiteSpace(subject)
                ? await RunEachAsync(run, [subject], site => new SubjectUndo(site, Shared).RunAsync(sinceMs)).ConfigureAwait(false)
                : throw new UsageException($"{Subject.Name} takes the name of one subject, and no topic.");
        }

        if (run.Get(Group) is { } group)
        {
            run.Refuse(Group.Name, ofTopics);
            long sinceMs = TimeArguments.Past(Shared.Since.Name, run.Require(Shared.Since), run.Context.NowMs);
            return await RunEachAsync(run, [group], site => new GroupUndo(site, Shared.Confirmation).RunAsync(sinceMs, names))
                .ConfigureAwait(false);
        }

        if (names is [])
        {
            throw new UsageException("Name the topic after undo.");
        }

        run.Refuse("several topics", names.Length > 1 ? [Point, Shared.Since, Shared.Until] : []);
        if (run.Has(Shared.Since) || run.Has(Shared.Until) || run.Has(Shared.UndoTombstones))
        {
            run.Refuse(run.Has(Shared.Until) && !run.Has(Shared.Since) ? Shared.Until.Name : Shared.Since.Name, Cancel, From, Point);
            return await new RevertRun(run, Shared, names[0]).RunAsync().ConfigureAwait(false);
        }

        run.Refuse(Cancel.Name, run.Has(Cancel) ? [Point] : []);
        string flags = run.Parsed.Repeat([Shared.Config, Shared.Container, From, Shared.AcceptLoss, AcceptThrottling, .. Shared.Connection.All]);
        return await RunEachAsync(run, names, site => run.Has(Cancel)
            ? new RestoreCancellation(site, Shared.Confirmation).RunAsync()
            : new TopicUndo(site, new LossChoice(run, site.Name, Shared.Confirmation) { Point = run.Get(Point), Flags = flags }).RunAsync())
            .ConfigureAwait(false);
    }

    private string[] NamesOf(Invocation run) => [.. run.Get(Topic).Union(run.All(Topics))];

    /// <summary>Stops at the first failure. The command can be repeated, because it then has nothing to undo for the earlier names.</summary>
    private async Task<int> RunEachAsync(Invocation run, string[] names, Func<RestoreSite, Task> undo)
    {
        BrokerConfiguration node = Shared.LoadNode(run);
        var request = new RestoreRequest(node, ClusterId: null)
        {
            From = RestoreTool.BackupOf(run.Get(From)),
            AcceptsLoss = run.Has(Shared.AcceptLoss),
            AcceptsThrottling = run.Has(AcceptThrottling),
            IsDryRun = run.Has(Shared.DryRun),
        };
        try
        {
            StoreAddress address = RestoreTool.AddressOfRunning(node);
            using IObjectStore store = RestoreTool.Open(address, run.Context.Time);
            await using AdminClient admin = await run.OpenAdminAsync(Shared.Connection).ConfigureAwait(false);
            await admin.Cluster.RefreshAsync(run.Cancellation).ConfigureAwait(false);
            foreach (string name in names)
            {
                await undo(new RestoreSite(run, admin, new RemoteSegments(store, address.KeyPrefix), request, name)).ConfigureAwait(false);
            }

            return 0;
        }
        catch (RestoreException refusal)
        {
            throw new ToolException(refusal.Lines, refusal);
        }
        catch (Exception failure) when (failure is ObjectStoreException or ConfigurationException or InvalidRecordsException)
        {
            throw new ToolException(failure.Message, failure);
        }
    }
}
