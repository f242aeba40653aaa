using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Modes;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// The background work of tiered storage. Each loop runs once in <c>remote.log.manager.task.interval.ms</c>, and none waits for
/// another, so a store that hangs stops neither retention nor the catalog.
/// </summary>
internal sealed class TieringPart : BackgroundPart
{
    /// <summary>A step that is needed for the first reads is retried sooner than the interval.</summary>
    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(500);

    /// <summary>A broker that restarts every day must get to its first sweep too.</summary>
    private static readonly TimeSpan MaxWaitForFirstSweep = TimeSpan.FromHours(1);

    /// <summary>Other brokers may still be starting, or a leader changing, so a single failure is no news.</summary>
    private const int QuietFailures = 3;

    /// <summary>A new cluster also has to wait for its brokers, and to create the metadata topic. This is half a minute.</summary>
    private const int QuietFailuresOfNewCluster = 6;

    private readonly NodeContext _node;
    private readonly RemoteTier _tier;
    private readonly TimeSpan _interval;
    private readonly PartitionTable _partitions;
    private readonly RemoteMetadataTopic _topic;
    private readonly Func<Task> _createTopic;
    private readonly TieringContext _context;
    private readonly MetadataBarrier _cluster;
    private readonly StoreSweeper _sweeper;
    private readonly CatalogTrimmer _trimmer;
    private readonly Random _random;
    private volatile Dictionary<Partition, TieredLeader> _leaders = [];

    public TieringPart(
        NodeContext node, NodeLinks links, RemoteTierPart remote, QuorumMetadata cluster, PartitionTable partitions, DiskThreads disk, Func<Task> createTopic)
        : base(node.NewTasks(node.Logging.CreateLogger<RemoteTier>()))
    {
        _node = node;
        _random = node.NewRandom();
        _tier = remote.Tier;
        _interval = remote.Interval;
        _partitions = partitions;
        _createTopic = createTopic;
        _topic = new RemoteMetadataTopic(node, links, partitions, () => cluster.Image, disk, Tasks);
        _tier.Metadata.Topic = _topic;
        ILogger logger = node.Logging.CreateLogger<RemoteTier>();
        var transfers = new SegmentTransfers(node, _tier, Tasks);
        _context = new TieringContext(_tier, transfers, disk, Tasks, happened => happened.Report(logger, node.History.Add));
        _cluster = new MetadataBarrier(cluster, Tasks);
        _sweeper = new StoreSweeper(node, _tier, transfers, _cluster, Tasks);
        _trimmer = new CatalogTrimmer(_topic, () => cluster.Image, Tasks);
        Report = new TieringReport(node, _tier, transfers, () => _leaders.Values);
        node.History.TieringStatus = Report.EventsOf;
    }

    public TieringReport Report { get; }

    public override Task StartAsync(CancellationToken cancellation)
    {
        Tasks.StartLoop("checking the remote store", () => RepeatAsync(TieringWork.Setup, CheckStoreAsync));
        Tasks.StartLoop("following the metadata of remote segments", () => RepeatAsync(TieringWork.Metadata, RefreshAllAsync));
        Tasks.StartLoop("tiering the partitions", TierAsync);
        Tasks.StartLoop("switching tiering off", () => RepeatAsync(TieringWork.SwitchOff, SwitchOffAsync));
        Tasks.StartLoop("sweeping the remote store", SweepAsync);
        Tasks.StartLoop("trimming the metadata of remote segments", () => RepeatAsync(TieringWork.Trimming, Daily(_trimmer.TrimAsync)));
        return Task.CompletedTask;
    }

    public override void DeclareMetrics(Instruments instruments) => Report.Declare(instruments);

    public override ValueTask DisposeAsync() => _topic.DisposeAsync();

    private async Task RepeatAsync(TieringWork work, Func<Task> step)
    {
        int failures = 0;
        int quietFailures = _tier.Metadata.Image is null ? QuietFailuresOfNewCluster : QuietFailures;
        while (true)
        {
            try
            {
                await step().ConfigureAwait(false);
                _tier.Problems.OnSucceeded(work, partition: null);
                failures = 0;
                quietFailures = QuietFailures;
            }
            catch (ObjectStoreException failure) when (!Tasks.IsStopping)
            {
                if (++failures > quietFailures || failure.Fault != StoreFault.Unavailable)
                {
                    _tier.Problems.OnFailed(work, partition: null, failure);
                }
            }
            catch (ObjectStoreException)
            {
                // The stop has closed its connections.
                return;
            }

            TimeSpan backoff = failures == 0 ? _interval : ExponentialBackoff.After(failures, FirstBackoff, _interval + FirstBackoff);
            await Tasks.DelayAsync(backoff < _interval ? backoff : _interval).ConfigureAwait(false);
        }
    }

    /// <summary>Finds wrong credentials at the start, and not when the first segment is full.</summary>
    private async Task CheckStoreAsync()
    {
        if (_tier.Metadata.Image is null)
        {
            await _createTopic().WaitAsync(Tasks.Stopping).ConfigureAwait(false);
        }

        await _tier.Claim.RequireAsync(Tasks.Stopping).ConfigureAwait(false);
    }

    private Task RefreshAllAsync() => Task.WhenAll(_tier.Metadata.Partitions.Select(partition => partition.RefreshAsync(Tasks.Stopping)));

    private async Task TierAsync()
    {
        while (true)
        {
            await Tasks.DelayAsync(_interval).ConfigureAwait(false);
            Dictionary<Partition, TieredLeader> before = _leaders;
            Dictionary<Partition, TieredLeader> now = [];
            foreach (Partition replica in _partitions.Topics.Where(HasRemoteWork).SelectMany(static topic => topic.Hosted))
            {
                if (replica.Role.IsLeader)
                {
                    now[replica] = before.GetValueOrDefault(replica) ?? new TieredLeader(replica, _context);
                }
            }

            foreach (TieredLeader former in before.Values.Where(leader => !now.ContainsKey(leader.Replica)))
            {
                _tier.Problems.Forget(former.Id);

                // It must not run twice if this broker leads again.
                if (former.IsRunning)
                {
                    now[former.Replica] = former;
                }
            }

            _leaders = now;
            foreach (TieredLeader leader in now.Values)
            {
                leader.Start();
            }
        }
    }

    private Task SwitchOffAsync() => Task.WhenAll(EndTieringAsync(), MarkCompactedAsync());

    /// <summary>Any replica writes the mark, because the leader may be other software. One too many only repeats uploads.</summary>
    private async Task MarkCompactedAsync()
    {
        var replicas = _partitions.Topics.Where(topic => _tier.Catalog.HasSegmentsOf(topic.Id)).SelectMany(static topic => topic.Hosted);
        foreach (Partition replica in replicas.Where(static replica => replica.Log.Config.IsCompacted))
        {
            if (_tier.Catalog.Find(replica.TopicId, replica.Id.Partition)?.Unmarked is { } segment)
            {
                RemoteSegment[] mark = CatalogMark.OfCompaction(segment, KafkaUuid.Create(_random));
                await _tier.Metadata.Of(segment.Partition).RecordAsync(mark, Tasks.Stopping).ConfigureAwait(false);
            }
        }
    }

    /// <summary>See <see cref="Partition.Configure"/>. Settings that newer metadata has replaced are left alone.</summary>
    private async Task EndTieringAsync()
    {
        (Partition Replica, LogConfig Config)[] waiting =
        [
            .. _partitions.Topics.SelectMany(static topic => topic.Hosted)
                .Select(static replica => (replica, replica.Log.Config))
                .Where(static entry => entry.Config.IsProvisional),
        ];
        if (waiting.Length == 0)
        {
            return;
        }

        MetadataImage latest = await _cluster.LatestAsync().ConfigureAwait(false) ?? throw new ObjectStoreException(
            StoreFault.Unavailable, $"No controller confirms the settings of {waiting[0].Replica.Id}. With ACLs, the brokers need Describe on the cluster.");
        bool IsOff(Partition replica) => !_node.Current.Value.ForTopic(latest.Configurations.OfTopic(replica.Id.Topic)).IsTiered;
        foreach ((Partition replica, LogConfig config) in waiting.Where(entry => IsOff(entry.Replica)))
        {
            await _context.Disk.Run(() =>
            {
                replica.ChangeLog(log => log.Tiering.End(config));
                return true;
            }).ConfigureAwait(false);
        }
    }

    /// <summary>A topic that is no longer tiered still has segments to delete.</summary>
    private bool HasRemoteWork(HostedTopic topic) =>
        !TieredTopicRules.MustStayLocal(topic.Name)
        && (topic.Hosted.FirstOrDefault()?.Log.Config.Tiering is not null || _tier.Catalog.HasSegmentsOf(topic.Id));

    private Task SweepAsync()
    {
        Func<Task> sweep = Daily(() => _tier.Metadata.Partitions[0].IsLedHere ? _sweeper.SweepAsync() : Task.FromResult(false));
        return RepeatAsync(TieringWork.Sweep, async () =>
        {
            await _sweeper.DeleteGoneTopicsAsync().ConfigureAwait(false);
            await sweep().ConfigureAwait(false);
            await _sweeper.Audit.ReportAsync().ConfigureAwait(false);
        });
    }

    /// <summary>Makes a step run once in a sweep interval. It stays due until it returns true.</summary>
    private Func<Task> Daily(Func<Task<bool>> step)
    {
        var period = TimeSpan.FromMilliseconds(Math.Min(_node.Configuration.Get(TieredStorageConfigs.RemoteStorageSweepIntervalMs), 1L << 40));
        TimeSpan wait = period < MaxWaitForFirstSweep ? period : MaxWaitForFirstSweep;
        long last = _node.Time.GetTimestamp();
        return async () =>
        {
            if (_node.Time.GetElapsedTime(last) >= wait && await step().ConfigureAwait(false))
            {
                last = _node.Time.GetTimestamp();
                wait = period;
            }
        };
    }
}
