using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Keeps what <c>barnabas restore</c> needs in the remote store, while this cluster owns it. One loop does all the work, and
/// nothing waits for it.
/// </summary>
internal sealed partial class BackupPart : BackgroundPart, IMetadataPublisher
{
    /// <summary>New and deleted topics do not wait for the interval, because a restore would lose or revive them.</summary>
    private static readonly TimeSpan MaxTick = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RecheckInterval = TimeSpan.FromHours(1);

    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly RemoteTier _tier;
    private readonly BackupWriter _writer;
    private readonly TimeSpan _interval;
    private readonly OnceAMinute _warnings;
    private readonly ILogger _logger;
    private bool _isUrgent;
    private long _backedUpAtMs = -1;

    public BackupPart(
        NodeContext node, MetadataPart metadata, RemoteTier tier, PartitionTable partitions, AskGroups groups, DiskThreads disk)
        : base(node.NewTasks(node.Logging.CreateLogger<BackupPart>()))
    {
        _node = node;
        _metadata = metadata;
        _tier = tier;
        _writer = new BackupWriter(partitions, groups, disk, Tasks);
        _interval = TimeSpan.FromMilliseconds(node.Configuration.Get(TieredStorageConfigs.RemoteStorageBackupIntervalMs));
        _warnings = new OnceAMinute(node.Time);
        _logger = node.Logging.CreateLogger<BackupPart>();
    }

    public override IEnumerable<IMetadataPublisher> Subscribers => [this];

    private long NowMs => _node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public override Task StartAsync(CancellationToken cancellation)
    {
        Tasks.StartLoop("backing up to the remote store", RunAsync);
        return Task.CompletedTask;
    }

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Configurations is not null || change.Delta.Acls is not null || HasOtherTopics(change))
        {
            Volatile.Write(ref _isUrgent, true);
        }
    }

    private static bool HasOtherTopics(MetadataChange change) => change.Delta.Topics is { } topics
        && (topics.DeletedTopics.Count > 0
            || topics.ChangedTopics.Keys.Any(
                id => topics.Image.Find(id)?.Partitions.Length != change.Image.Topics.Find(id)?.Partitions.Length));

    private async Task RunAsync()
    {
        long? lastRound = null;
        long lastRecheck = _node.Time.GetTimestamp();
        while (true)
        {
            await Tasks.DelayAsync(_interval < MaxTick ? _interval : MaxTick).ConfigureAwait(false);
            if (_metadata.Image().Topics.Find(RemoteMetadataRecords.Topic) is not { } topic)
            {
                // The tier creates it, and reports if it cannot.
                continue;
            }

            if (_node.Time.GetElapsedTime(lastRecheck) >= RecheckInterval)
            {
                lastRecheck = _node.Time.GetTimestamp();
                _writer.Forget();
            }

            var backup = new BackupStore(_tier.Store, topic.Id);
            bool isUrgent = Interlocked.Exchange(ref _isUrgent, false);
            if (lastRound is not { } last || _node.Time.GetElapsedTime(last) >= _interval)
            {
                lastRound = _node.Time.GetTimestamp();
                await BackUpAsync(backup).ConfigureAwait(false);
            }
            else if (isUrgent && await IsOwnerAsync().ConfigureAwait(false))
            {
                await TryAsync(() => WriteClusterAsync(backup)).ConfigureAwait(false);
            }
        }
    }

    private async Task BackUpAsync(BackupStore backup)
    {
        if (!await IsOwnerAsync().ConfigureAwait(false))
        {
            return;
        }

        long beganMs = NowMs;
        long epoch = _metadata.Own.Epoch;
        bool isComplete = await TryAsync(() => WriteClusterAsync(backup)).ConfigureAwait(false);
        isComplete &= await TryAsync(() => _writer.WriteSchemasAsync(backup, InternalTopicSettings.Schemas)).ConfigureAwait(false);
        isComplete &= await TryAsync(() => _writer.WriteOffsetsAsync(backup)).ConfigureAwait(false);
        isComplete &= await TryAsync(() => _writer.WritePositionsAsync(backup, _node.Id, epoch)).ConfigureAwait(false);
        _backedUpAtMs = isComplete ? beganMs : _backedUpAtMs;
        var heartbeat = new Heartbeat
        {
            WriterEpoch = epoch,
            BrokerId = _node.Id,
            WrittenAtMs = NowMs,
            IntervalMs = (long)_interval.TotalMilliseconds,
            BackedUpAtMs = _backedUpAtMs,
        };
        string name = BackupStore.HeartbeatOf(_node.Id);
        await TryAsync(() => backup.WriteAsync(name, heartbeat, BackupJson.Default.Heartbeat, Tasks.Stopping)).ConfigureAwait(false);
    }

    private Task<bool> WriteClusterAsync(BackupStore backup) =>
        _writer.WriteClusterAsync(backup, _metadata.Image(), _node.Identity.ClusterId, _node.Id);

    private Task<bool> IsOwnerAsync() => TryAsync(async () =>
    {
        await _tier.Claim.RequireAsync(Tasks.Stopping).ConfigureAwait(false);
        return true;
    });

    private async Task<bool> TryAsync(Func<Task<bool>> step)
    {
        // The last step may have ended on a thread that must not encode a large object.
        await _node.Threads.Yield().ConfigureAwait(false);
        try
        {
            return await step().ConfigureAwait(false);
        }
        catch (ObjectStoreException failure)
        {
            if (!Tasks.IsStopping && _warnings.TryPass())
            {
                LogFailed(failure.Message);
            }

            return false;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The backup for barnabas restore is out of date, and the broker keeps trying: {Reason}")]
    private partial void LogFailed(string reason);
}
