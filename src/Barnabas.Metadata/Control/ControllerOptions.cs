namespace Barnabas.Metadata.Control;

/// <summary>The controller's settings, each with its Kafka name. Immutable.</summary>
internal sealed record ControllerOptions
{
    /// <summary>node.id of this controller.</summary>
    public required int NodeId { get; init; }

    /// <summary>cluster.id of meta.properties, in its text form.</summary>
    public required string ClusterId { get; init; }

    /// <summary>
    /// Whether this process also runs a broker with the same node id (process.roles=broker,controller). The broker's earlier incarnation then stopped with the
    /// earlier process, so a new registration need not wait for a session to time out.
    /// </summary>
    public bool IsCombined { get; init; }

    /// <summary>Node ids of the quorum's controllers.</summary>
    public IReadOnlyList<int> QuorumNodeIds { get; init; } = [];

    /// <summary>num.partitions</summary>
    public int DefaultPartitions { get; init; } = 1;

    /// <summary>default.replication.factor; null if it is not set.</summary>
    public short? DefaultReplicationFactor { get; init; }

    /// <summary>The maximum number of replicas per partition, regardless of the number of brokers.</summary>
    public short MaxReplicationFactor { get; init; } = short.MaxValue;

    /// <summary>min.insync.replicas; null if it is not set.</summary>
    public int? MinInSyncReplicas { get; init; }

    /// <summary>delete.topic.enable</summary>
    public bool DeleteTopicEnabled { get; init; } = true;

    /// <summary>unclean.leader.election.enable</summary>
    public bool UncleanLeaderElection { get; init; }

    /// <summary>unclean.leader.election.interval.ms</summary>
    public long UncleanElectionIntervalMs { get; init; } = 300_000;

    /// <summary>auto.leader.rebalance.enable</summary>
    public bool AutoLeaderRebalance { get; init; } = true;

    /// <summary>leader.imbalance.check.interval.seconds, in milliseconds.</summary>
    public long LeaderImbalanceCheckIntervalMs { get; init; } = 300_000;

    /// <summary>broker.session.timeout.ms</summary>
    public long BrokerSessionTimeoutMs { get; init; } = 9000;

    /// <summary>delegation.token.expiry.check.interval.ms</summary>
    internal long TokenExpiryCheckIntervalMs { get; init; } = 3_600_000;

    /// <summary>broker.heartbeat.interval.ms of this node.</summary>
    internal int HeartbeatIntervalMs { get; init; } = 500;

    /// <summary>The current value of barnabas.sick.brokers.bypass.enable.</summary>
    internal Func<bool> BypassesSickBrokers { get; init; } = static () => false;

    /// <summary>The incarnation id of the broker in this process. Its registration is alive for as long as this controller is.</summary>
    internal Guid? LocalIncarnation { get; init; }

    /// <summary>Logs the reason for an election, which its record lacks.</summary>
    internal Action<string> Inform { get; init; } = static _ => { };

    /// <summary>Logs an election that may lose records, or one that waits.</summary>
    internal Action<string> Warn { get; init; } = static _ => { };

    /// <summary>zookeeper.metadata.migration.enable</summary>
    internal bool IsMigrating { get; init; }

    /// <summary>Whether ZooKeeper has a topic of this name that the image lacks, usually because it is being deleted.</summary>
    internal Func<string, bool> IsNameTaken { get; init; } = static _ => false;

    /// <summary>Whether a log directory of this node ignores case. The controller cannot know this about other nodes.</summary>
    internal bool IgnoresCase { get; init; }

    /// <summary>Whether Windows reserves the directory names of a topic. Applies only with <see cref="IgnoresCase"/>.</summary>
    internal Func<string, bool> IsNameReserved { get; init; } = static _ => false;
}
