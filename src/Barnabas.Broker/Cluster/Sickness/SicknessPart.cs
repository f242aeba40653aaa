using System.Runtime.CompilerServices;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Modes;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Sickness;
using Barnabas.Network.Brokers;
using Barnabas.Network.Serving;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk.Watching;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sickness;

/// <summary>
/// Keeps a sick broker from slowing the others: samples this broker and its followers, and acts on the controller's news.
/// Touches no disk.
/// </summary>
internal sealed class SicknessPart : BackgroundPart
{
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly ReplicationPart _replication;
    private readonly ListenersPart _clients;
    private readonly DiskWatch _disks;
    private readonly SicknessReport _report;
    private volatile StrongBox<Vitals>? _vitals;

    public SicknessPart(NodeContext node, MetadataPart metadata, ReplicationPart replication, ListenersPart clients, DiskWatch disks)
        : base(node.NewTasks(node.Logging.CreateLogger<SicknessPart>()))
    {
        _node = node;
        _metadata = metadata;
        _replication = replication;
        _clients = clients;
        _disks = disks;
        _report = new SicknessReport(metadata.Image, node.Time, node.Logging.CreateLogger<SicknessPart>());
        node.Checks.AddInstant("for sick brokers", _report.Check);
        if (metadata.Source is QuorumMetadata quorum)
        {
            quorum.Vitals = () => _vitals?.Value;
            quorum.OnSicknessNews = OnNews;
            quorum.OnVitalsAccepted = sentMs =>
                replication.Lease.Renew(sentMs, node.Time.MonotonicMs, node.Configuration.EffectiveHeartbeatIntervalMs);
        }
    }

    public required Func<bool> IsCompacting { get; init; }

    /// <summary>With fewer brokers, no partition has a replica to spare.</summary>
    private bool IsActive => _node.Current.Value.Get(ReplicationConfigs.SickBrokersBypassEnable)
        && _metadata.Image().Cluster.Brokers.Count > SpareReplicas.MinRemaining;

    public override Task StartAsync(CancellationToken cancellation)
    {
        Tasks.StartLoop("watching for sick brokers", WatchAsync);
        return Task.CompletedTask;
    }

    public override void DeclareMetrics(Instruments instruments) => _report.Declare(instruments);

    private static long? Longer(long? one, TimeSpan? other) => other is { } known ? Math.Max(one ?? 0, (long)known.TotalMilliseconds) : one;

    private async Task WatchAsync()
    {
        FollowerLinks links = _replication.Links;
        while (!Tasks.IsStopping)
        {
            for (var signs = new VitalSigns(_node.Configuration.EffectiveHeartbeatIntervalMs); IsActive;)
            {
                long beganMs = _node.Time.MonotonicMs;
                int waitMs = signs.WaitMs;
                await Tasks.DelayAsync(TimeSpan.FromMilliseconds(waitMs)).ConfigureAwait(false);
                long nowMs = _node.Time.MonotonicMs;
                _replication.Lease.OnTick(nowMs, waitMs);
                _vitals = new StrongBox<Vitals>(Sample(signs, nowMs, nowMs - beganMs));
                links.Review(_replication.Checks, _replication.Partitions, nowMs, signs.WasPaused, signs.LatestFlushMs);
                _report.Update(links.Sick);
            }

            _vitals = null;
            links.Clear();
            _replication.Lease.Clear();
            _report.Update(links.Sick);
            await Tasks.DelayAsync(IdleInterval).ConfigureAwait(false);
        }
    }

    private Vitals Sample(VitalSigns signs, long nowMs, long waitedMs)
    {
        long? writeMs = null;
        long? flushMs = null;
        long? syncStepMs = null;
        foreach (DiskActivity disk in _disks.Directories)
        {
            if (IsHandedOver(disk))
            {
                continue;
            }

            // No append begins while another kind of write hangs.
            writeMs = Longer(writeMs, disk is { WritesHang: true, Stall: { } stall } ? TimeSpan.FromSeconds(stall.Seconds) : null);
            writeMs = Longer(Longer(writeMs, disk.Pace.TakeSample()), disk.CopyPace.TakeSample());
            flushMs = Longer(flushMs, disk.FlushPace.TakeSample());
            syncStepMs = Longer(syncStepMs, disk.Steps.TakeSample());
        }

        return signs.Sample(nowMs, waitedMs, writeMs, flushMs, IsCompacting(), syncStepMs);
    }

    /// <summary>By then the disk's replicas are withdrawn, and the broker's other disks can serve again.</summary>
    private bool IsHandedOver(DiskActivity disk) => disk.Stall?.Seconds * 1000L >= _node.Configuration.LogDirFailureTimeoutMs
        && _disks.Directories.Count > 1 && disk != _disks.Of(LogDirectory.FullPath(_node.Configuration.MetadataLogDir));

    private void OnNews(SicknessNews news)
    {
        _replication.Links.OnReported(news.Sick, _node.Time.MonotonicMs);
        if (news.IsSuspected)
        {
            _replication.Lease.OnSuspected(_node.Time.MonotonicMs);
        }

        if (news.IsRebalanceNear)
        {
            _replication.Lease.OnRebalanceNear(_node.Time.MonotonicMs, _node.Configuration.EffectiveHeartbeatIntervalMs);
        }

        // All successors are added first, so that every refusal can name its new leader.
        Succession[] fresh = [.. news.Successions.Where(_metadata.Successors.Add)];
        foreach (Succession succession in fresh)
        {
            _replication.Partitions.Depose(succession.TopicId, succession.Partition, succession.LeaderEpoch);
        }

        // A request whose write hangs cannot be answered, and the responses of its connection are sent in order.
        if (fresh.Length > 0 && _disks.Directories.Any(static disk => disk.IsOverdue))
        {
            _clients.Server?.Disconnect(static _ => true, CloseCause.SentAway, "a disk hangs, and other brokers lead in place of this one");
        }
    }
}
