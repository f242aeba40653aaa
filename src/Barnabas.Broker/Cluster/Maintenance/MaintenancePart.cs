using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Maintenance;

/// <summary>Background work on the logs: retention, checkpoints, compaction, and the replicas that are offline. It must not start before the logs have their topics' settings.</summary>
internal sealed class MaintenancePart : BackgroundPart
{
    private readonly NodeContext _node;
    private readonly ModeChecks _mode;
    private readonly StoragePart _storage;
    private readonly MetadataPart _metadata;
    private readonly ReplicationPart _replication;
    private readonly OfflineReplicas _offline;
    private readonly ControllerContact _contact;
    private readonly TombstoneHolds _holds;
    private readonly CleanerLoop _cleaner;

    public MaintenancePart(NodeContext node, ModeChecks mode, StoragePart storage, MetadataPart metadata, ReplicationPart replication)
        : base(node.NewTasks(node.Logging.CreateLogger(BrokerLog.Name)))
    {
        _node = node;
        _mode = mode;
        _storage = storage;
        _metadata = metadata;
        _replication = replication;
        _offline = new(replication.Partitions, storage.Logs, metadata.Source, mode.CheckElections);
        _contact = new(() => metadata.Source.Heartbeats, TimeSpan.FromMilliseconds(node.Configuration.BrokerSessionTimeoutMs), node.Time);
        _holds = new(replication.Partitions, storage.Logs, metadata.Image, () => _contact.IsRecent);
        storage.Logs.KnowsSettings = () => _contact.IsRecent;
        _cleaner = new CleanerLoop(storage.Logs, _holds, node.Current, Tasks);
        node.Checks.AddInstant("retention", Report);
    }

    public bool IsCompacting => _cleaner.IsBusy;

    public override void DeclareMetrics(Instruments instruments)
    {
        instruments.Gauges(
            "barnabas.log.tombstones.held",
            "1 for a replica that keeps expired tombstones or markers for another copy of its log; otherwise absent.",
            () => _holds.Held.Select(static partition => Instruments.Series(1, "topic", partition.Id.Topic, "partition", partition.Id.Partition)));
        instruments.Gauge(
            LogsConfigs.LogCleanupPaused.Name,
            "1 while retention and compaction are paused, as after a recovery of the quorum.",
            () => _node.Current.IsCleanupPaused ? 1 : 0);
    }

    public override Task StartAsync(CancellationToken cancellation)
    {
        new StorageLoop(_storage.Logs, CheckAsync, _node.Configuration.ReplicaHighWatermarkCheckpointIntervalMs, Tasks).Start();
        if (_node.Current.IsMetadataUnverified && _node.Configuration.IsBroker)
        {
            Tasks.StartLoop("skipping lost producer ids", () => LostProducerIds.SkipAsync(_node.Id, _metadata, _storage.Logs));
        }

        if (_node.Configuration.LogCleanerEnable)
        {
            _cleaner.Start();
        }

        return Task.CompletedTask;
    }

    private void Report(Inspection inspection)
    {
        inspection.Figures.LastHeartbeatMs = inspection.NowMs - (long?)_contact.Age?.TotalMilliseconds ?? -1;
        _metadata.Source.Copies?.Report(inspection);
        if (_node.Current.Value.TopicDefaults.Log.IsCleanupPaused)
        {
            inspection.Report(ProblemKind.RetentionPaused.Of(
                "Retention and compaction are paused, as after a recovery of the quorum, so the disks fill up.",
                "Check the retention settings of all topics, because resuming deletes records. Then run "
                + $"`barnabas configs --bootstrap-server HOST:PORT --alter --broker-defaults --delete-config {LogsConfigs.LogCleanupPaused.Name}`."));
        }
    }

    private async Task CheckAsync()
    {
        _mode.ReserveSpace();
        Tasks.Try("looking for copies of the metadata", () => _metadata.Source.Copies?.ReleaseDeleted());
        _contact.Check();
        _holds.Check();
        _replication.Handover.Check(_metadata.Source.Committed.Topics, _replication.Publisher.Waiting.Keys);
        _replication.Directories.ReportAll();
        await _offline.CheckAsync([.. _replication.Publisher.Waiting.Keys]).ConfigureAwait(false);
        if (_metadata.IsSubscriberBehind || _replication.Publisher.HasDueWork)
        {
            await _metadata.Source.PublishAgainAsync([]).ConfigureAwait(false);
        }
    }
}
