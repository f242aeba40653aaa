using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Restoring;
using Barnabas.Cli.Storage;
using Barnabas.Client.Administration;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas undo</c>.</summary>
internal sealed class UndoTool : Tool
{
    internal override string Name => "undo";

    internal override string Summary =>
        "Brings back a deleted topic, deleted records or earlier values from the backup, or finishes an interrupted restore.";

    internal override string[] Examples =>
    [
        "orders --config config/server.properties",
        "prices --config config/server.properties --since 2026-03-02T09:14 --until 2026-03-02T09:40",
        "orders --config config/server.properties --cancel",
    ];

    internal override IEnumerable<Option> Options => [Cancel, From, .. Shared.All];

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Argument<string> Topic { get; } = Flags.Word("topic", "Its name, which is never a pattern.");

    private Option<bool> Cancel { get; } = Flags.Switch("--cancel", "Gives up an interrupted restore of the topic, if that loses no records.");

    private Option<string?> From { get; } =
        Flags.Text("--from", "backup", "The id of the backup (default: that of the cluster that owns the store).");

    private RevertFlags Shared { get; } = new()
    {
        Since = Flags.Text(
            "--since", "time", "Undoes the writes to a compacted topic from a time such as 2026-01-31T12:00 (UTC), or a while ago such as 2h."),
        Until = Flags.Text("--until", "time", "When the wrong writes ended (default: now). A key that was written later keeps its value."),
        DryRun = Flags.Switch("--dry-run", "Shows what would come back, and changes nothing."),
        AcceptLoss = Flags.Switch("--accept-loss", "Continues although the backup has lost some of the records."),
    };

    internal override string RightsOf(Invocation run) => run.Has(Shared.Since)
        ? $"Read and Write on the topic {run.Get(Topic)}"
        : $"Create, Delete, Read, Write, DescribeConfigs and AlterConfigs on the topic {run.Get(Topic)}, and Read on its groups";

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (run.Has(Shared.Since) || run.Has(Shared.Until))
        {
            run.Refuse(run.Has(Shared.Since) ? Shared.Since.Name : Shared.Until.Name, Cancel, From);
            return await new RevertRun(run, Shared, run.Get(Topic)).RunAsync().ConfigureAwait(false);
        }

        BrokerConfiguration node = run.Has(Shared.Container)
            ? RestoreTool.OfContainer(run.Get(Shared.Config))
            : NodeConfiguration.Load(run.Require(Shared.Config));
        var request = new RestoreRequest(node, ClusterId: null)
        {
            From = RestoreTool.BackupOf(run.Get(From)),
            AcceptsLoss = run.Has(Shared.AcceptLoss),
            IsDryRun = run.Has(Shared.DryRun),
        };
        try
        {
            StoreAddress address = RestoreTool.AddressOf(node);
            using IObjectStore store = RestoreTool.Open(address, run.Context.Time);
            await using AdminClient admin = await run.OpenAdminAsync(Shared.Connection).ConfigureAwait(false);
            await admin.Cluster.RefreshAsync(run.Cancellation).ConfigureAwait(false);
            var site = new RestoreSite(run, admin, new RemoteSegments(store, address.KeyPrefix), request, run.Get(Topic));
            Task work = run.Has(Cancel)
                ? new RestoreCancellation(site, Shared.Confirmation).RunAsync()
                : new TopicUndo(site, Shared.Confirmation).RunAsync();
            await work.ConfigureAwait(false);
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
