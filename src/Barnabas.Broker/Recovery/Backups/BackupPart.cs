using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Topics;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Keeps the metadata and this broker's heartbeat in the remote store, while this cluster owns it, and also offsets and schemas
/// unless restore points have them. One loop does all the work, and nothing waits for it.
/// </summary>
internal sealed class BackupPart : BackgroundPart, IMetadataPublisher
{
    /// <summary>A leader may be changing, so this many incomplete rounds in a row are not reported.</summary>
    private const int QuietRounds = 2;

    /// <summary>New and deleted topics do not wait for the interval, because a restore would lose or revive them.</summary>
    private static readonly TimeSpan MaxTick = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RecheckInterval = TimeSpan.FromHours(1);

    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly RemoteTier _tier;
    private readonly PointsPart _points;
    private readonly BackupWriter _writer;
    private readonly TimeSpan _interval;
    private bool _isUrgent;
    private long _backedUpAtMs = -1;
    private int _incompleteRounds;
    private ObjectStoreException? _failure;

    public BackupPart(
        NodeContext node,
        MetadataPart metadata,
        RemoteTier tier,
        PointsPart points,
        PartitionTable partitions,
        AskShard<GroupShard> groups,
        AskShard<ShareStateShard> queues,
        DiskThreads disk)
        : base(node.NewTasks(node.Logging.CreateLogger<BackupPart>()))
    {
        _node = node;
        _metadata = metadata;
        _tier = tier;
        _points = points;
        _writer = new BackupWriter(partitions, groups, queues, disk, Tasks);
        _interval = TimeSpan.FromMilliseconds(node.Configuration.Get(TieredStorageConfigs.RemoteStorageBackupIntervalMs));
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

            bool isDue = lastRound is not { } last || _node.Time.GetElapsedTime(last) >= _interval;
            if (!(isDue || Volatile.Read(ref _isUrgent)) || !await IsOwnerAsync().ConfigureAwait(false))
            {
                continue;
            }

            var backup = new BackupStore(_tier.Store, topic.Id);
            if (isDue)
            {
                lastRound = _node.Time.GetTimestamp();
                await BackUpAsync(backup).ConfigureAwait(false);
            }
            else
            {
                await WriteClusterAsync(backup).ConfigureAwait(false);
            }
        }
    }

    private async Task BackUpAsync(BackupStore backup)
    {
        _failure = null;
        _writer.Skipped = null;
        long beganMs = NowMs;
        long epoch = _metadata.Own.Epoch;
        bool isComplete = await WriteClusterAsync(backup).ConfigureAwait(false);
        if (!_points.IsSaving)
        {
            isComplete &= await TryAsync(() => _writer.WriteSchemasAsync(backup, InternalTopicSettings.Schemas)).ConfigureAwait(false);
            isComplete &= await TryAsync(() => _writer.WriteOffsetsAsync(backup)).ConfigureAwait(false);
            isComplete &= await TryAsync(() => _writer.WriteQueuesAsync(backup)).ConfigureAwait(false);
        }

        isComplete &= await TryAsync(() => _writer.WritePositionsAsync(backup, _metadata.Image().Topics, _node.Id, epoch))
            .ConfigureAwait(false);
        _backedUpAtMs = isComplete ? beganMs : _backedUpAtMs;
        var heartbeat = new Heartbeat
        {
            WriterEpoch = epoch,
            BrokerId = _node.Id,
            WrittenAtMs = NowMs,
            IntervalMs = (long)_interval.TotalMilliseconds,
            BackedUpAtMs = _backedUpAtMs,
        };
        isComplete &= await TryAsync(() => _writer.WriteHeartbeatAsync(backup, heartbeat)).ConfigureAwait(false);
        Report(isComplete);
    }

    /// <summary>After a failure the next tick tries again.</summary>
    private async Task<bool> WriteClusterAsync(BackupStore backup)
    {
        Interlocked.Exchange(ref _isUrgent, false);
        var settings = _node.Current.Value;
        bool isWritten = await TryAsync(
            () => _writer.WriteClusterAsync(backup, _metadata.Image(), settings, _points.Consent, _node.Identity.ClusterId, _node.Id))
            .ConfigureAwait(false);
        if (!isWritten)
        {
            Volatile.Write(ref _isUrgent, true);
        }

        return isWritten;
    }

    private void Report(bool isComplete)
    {
        _incompleteRounds = isComplete ? 0 : _incompleteRounds + 1;
        if (isComplete)
        {
            _tier.Problems.OnSucceeded(TieringWork.Backup, partition: null);
        }
        else if (_incompleteRounds > QuietRounds && !Tasks.IsStopping)
        {
            var failure = _failure ?? new ObjectStoreException(StoreFault.Unavailable, WhySkipped());
            _tier.Problems.OnFailed(TieringWork.Backup, partition: null, failure);
        }
    }

    private string WhySkipped() => _writer.Skipped is { } key
        ? $"{key} in {_tier.Store.Location} is not being updated, so the backup is out of date. "
            + "If the cluster was started from an old copy of its disks, delete that object. "
            + "Otherwise check that the internal topics are in sync, and that the store honours If-Match."
        : $"{RemoteMetadataRecords.Topic}-0 has no leader, or {InternalTopicSettings.Schemas} has too few in-sync replicas. "
            + "The backup is out of date until their brokers are back.";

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
            _failure = failure;
            return false;
        }
    }

    /// <summary>The tier checks the claim too, and reports if it fails.</summary>
    private Task<bool> IsOwnerAsync() => TryAsync(async () =>
    {
        await _tier.Claim.RequireAsync(Tasks.Stopping).ConfigureAwait(false);
        return true;
    });
}
