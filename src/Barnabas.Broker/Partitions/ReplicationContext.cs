using Barnabas.Broker.History;
using Barnabas.Storage;

namespace Barnabas.Broker.Partitions;

/// <summary>What the partitions of a broker need to know about the cluster. Immutable; its members are thread-safe.</summary>
internal sealed record ReplicationContext
{
    /// <summary>For partitions that nobody else has.</summary>
    public static ReplicationContext Alone { get; } = new() { BrokerId = 0, Time = TimeProvider.System };

    public required int BrokerId { get; init; }

    /// <summary>For time-outs, and to tell how far followers are behind.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary><c>replica.lag.time.max.ms</c></summary>
    public long MaxLagMs { get; init; } = 30_000;

    /// <summary>Returns the epoch of a broker's registration if the broker may be in sync: it is not fenced and not shutting down. Otherwise null.</summary>
    public Func<int, long?> ActiveEpochOf { get; init; } = static _ => null;

    /// <summary>Returns the replica from which a consumer in a rack should read, or null for the leader.</summary>
    public Func<string, IEnumerable<(int BrokerId, long End)>, int?>? ReplicaNear { get; init; }

    /// <summary>True during a migration, in which ZooKeeper and the KRaft quorum each count the epochs of brokers by themselves.</summary>
    public bool BrokerEpochsMayFall { get; init; }

    /// <summary>Limits what followers get; null if nothing does.</summary>
    public ReplicationThrottle? Throttle { get; init; }

    /// <summary>Counts what is appended; null if nothing does.</summary>
    public TrafficMetrics? Traffic { get; init; }

    /// <summary>Remembers refused batches and slow followers; null if nothing does.</summary>
    public NodeHistory? History { get; init; }

    /// <summary>Makes a follower send its next request now.</summary>
    public Action<int> Hurry { get; init; } = static _ => { };

    /// <summary>Repeats <see cref="Hurry"/> until a follower has asked for a partition; null if nothing does.</summary>
    public FollowerReminders? Reminders { get; init; }

    /// <summary>Called when a log has refused an append, usually because its disk is full.</summary>
    public Action<PartitionLog> OnRefused { get; init; } = static _ => { };

    /// <summary>Asks the controller to change an ISR. Never waits.</summary>
    public Action<Partition, IsrChange> Propose { get; init; } = static (_, _) => { };
}
