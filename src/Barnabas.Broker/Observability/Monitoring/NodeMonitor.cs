using Barnabas.Broker.Configuration;
using Barnabas.Broker.History;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tiering;

namespace Barnabas.Broker.Monitoring;

/// <summary>Exposes a node's metrics, history and readiness. Thread-safe after the start.</summary>
internal sealed class NodeMonitor(NodeContext node, INodeMetadata metadata, StalledDisks disks, ClientInstances clients, params ListenersPart[] listeners)
    : NodePart
{
    private static readonly TimeSpan StallCheckInterval = TimeSpan.FromMilliseconds(500);

    private volatile bool _hasCaughtUp;
    private volatile bool _hasShownRecords;

    /// <summary>The configuration with which the node started.</summary>
    public BrokerConfiguration Configuration => node.Configuration;

    public long HeapBytes => node.Options.HeapBytes;

    public NodeHistory History => node.History;

    public Instruments Instruments => node.Instruments;

    /// <summary>The metrics that clients have pushed.</summary>
    public ClientInstances Clients => clients;

    /// <summary>Names the disks that do not answer, or null. The node stays ready as long as it has another.</summary>
    public string? DiskError => disks.Description;

    public required PartitionTable Partitions { private get; init; }

    /// <summary>Null without a remote store.</summary>
    public TieringReport? Tiering { get; init; }

    /// <summary>What fails although the node is healthy, because neither a restart nor less traffic would help. Null if nothing does.</summary>
    public string? Impairment => string.Join("; ", new[] { DiskError, Tiering?.Problem }.OfType<string>()) is { Length: > 0 } text ? text : null;

    /// <summary>Why the node should get no traffic now, or null if it is ready. A broker keeps serving without a controller, so it stays ready.</summary>
    public string? WhyNotReady => !node.IsRunning ? "the node is stopping"
        : DiskError is { } stalled && disks.StopAllWrites ? stalled
        : Configuration.IsBroker ? metadata.Image.Cluster.IsActive(node.Id) ? WhyRecordsAreHidden() : "the controller has fenced this broker"
        : metadata.Quorum.Leader.LeaderId < 0 ? "the quorum has no leader"
        : null;

    /// <summary>
    /// Null if the node is ready, and this or an earlier call has found it caught up. Falling behind later does not count,
    /// or a burst of writes could take every node out of service.
    /// </summary>
    public string? WhyNotCaughtUp()
    {
        string? reason = WhyNotReady;
        if (reason is not null || _hasCaughtUp)
        {
            return reason;
        }

        reason = CatchUp.OfQuorum(metadata.Quorum, Configuration.IsController, node.Options.MinVoters)
            ?? CatchUp.OfReplicas(metadata.Image.Topics.ById.Values.SelectMany(static topic => topic.Partitions), node.Id);
        if (reason is null)
        {
            _hasCaughtUp = true;
        }

        return reason;
    }

    /// <summary>Takes new samples of the coordinators. One of them may be stuck in a write, so the last samples have to do while a disk hangs.</summary>
    public async Task RefreshMetricsAsync()
    {
        Task refresh = Instruments.RefreshAsync();
        do
        {
            await refresh.WaitAsync(StallCheckInterval, node.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!refresh.IsCompleted && !disks.IsAnyStalled);

        if (refresh.IsCompleted)
        {
            await refresh.ConfigureAwait(false);
        }
    }

    public override void DeclareMetrics(Instruments instruments)
    {
        instruments.Gauge(
            "kafka.server.socket_server_metrics.connection_count", "Open connections on all listeners.", () => listeners.Sum(static part => part.Server?.ConnectionCount ?? 0));
        instruments.Total("barnabas.metrics.omitted", "Series left out because of barnabas.metrics.max.series.", () => instruments.Omitted);
    }

    /// <summary>
    /// Concerns only the start, which lasts until a call finds no hidden records and no replica that awaits an election.
    /// Later elections do not count, or each failover would take the surviving nodes out of service.
    /// </summary>
    private string? WhyRecordsAreHidden()
    {
        if (_hasShownRecords)
        {
            return null;
        }

        Partition[] replicas = [.. Partitions.Topics.SelectMany(static topic => topic.Hosted)];
        bool haveLeaders = Array.TrueForAll(replicas, static replica => replica.Role.LeaderId >= 0);
        int hiding = replicas.Count(static replica => replica.IsCommittingInherited);
        if (hiding > 0)
        {
            return $"the broker does not yet show the latest records of {hiding} of its partitions";
        }

        if (haveLeaders)
        {
            _hasShownRecords = true;
        }

        return null;
    }
}
