using Barnabas.Broker.Background;
using Barnabas.Broker.History;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>What the partitions of a broker need to know about the cluster. Immutable; its members are thread-safe.</summary>
internal sealed record ReplicationContext
{
    public required int BrokerId { get; init; }

    /// <summary>For timeouts, and to measure follower lag.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Owns the flushes that no request waits for.</summary>
    public required NodeTasks Tasks { get; init; }

    /// <summary><c>replica.lag.time.max.ms</c></summary>
    public long MaxLagMs { get; init; } = 30_000;

    /// <summary>Returns a broker's epoch if the broker may be in sync: it is not fenced and not shutting down. Otherwise null.</summary>
    public required Func<int, long?> ActiveEpochOf { get; init; }

    /// <summary>Returns the replica from which a consumer in a rack should read, or null for the leader.</summary>
    public Func<string, IEnumerable<(int BrokerId, long End)>, int?>? ReplicaNear { get; init; }

    /// <summary>True during a migration, in which ZooKeeper and the KRaft quorum assign broker epochs independently.</summary>
    public bool BrokerEpochsMayFall { get; init; }

    /// <summary>True in ZooKeeper mode, in which the ISR and the replicas of a partition may be written separately.</summary>
    public bool ReassignmentsEndInSteps { get; init; }

    /// <summary>Null if this broker has no remote store.</summary>
    public RemoteTier? Tier { get; init; }

    /// <summary>Throttles the bytes sent to followers.</summary>
    public required ReplicationThrottle Throttle { get; init; }

    /// <summary>Reads the records below a local start; null without an object store.</summary>
    public RemoteReads? RemoteReads { get; init; }

    /// <summary>Counts appended records and bytes.</summary>
    public required TrafficMetrics Traffic { get; init; }

    /// <summary>Records rejected batches and slow followers.</summary>
    public required NodeHistory History { get; init; }

    /// <summary>Logs an event of a replica, and adds it to the history.</summary>
    public required Action<PartitionEvent> Report { get; init; }

    /// <summary>Makes a follower send its next request now.</summary>
    public required Action<int> Hurry { get; init; }

    /// <summary>Repeats <see cref="Hurry"/> until a follower has fetched a partition.</summary>
    public required Action<int, Leadership> Remind { get; init; }

    /// <summary>Collects the partitions whose followers have to be checked from time to time.</summary>
    public required FollowerChecks Checks { get; init; }

    public required CatchUpFlushes CatchUpFlushes { get; init; }

    /// <inheritdoc cref="LeaderState.Sickness"/>
    public SickFollowers? Sickness { get; init; }

    public required LeaderLease Lease { get; init; }

    /// <summary>Null if this broker hands nothing over when it stops.</summary>
    public WriteHold? Hold { get; init; }

    /// <summary>Returns the offset below which a later leader has committed this broker's records of a leader epoch.</summary>
    public Func<Partition, int, Task<long>> AskSuccessor { get; init; } = static (_, _) => Task.FromResult(0L);

    /// <summary>Called when an append has failed, usually because its disk is full.</summary>
    public required Action<PartitionLog> OnRefused { get; init; }

    /// <summary>Called when a replica needs its <see cref="ReplicaRepair"/>.</summary>
    public required Action<Partition> OnDamaged { get; init; }

    /// <inheritdoc cref="Storage.Management.AbsentBrokers.Contains"/>
    public Func<int, long, bool> IsAbsent { get; init; } = static (_, _) => false;

    /// <summary>Whether a replica is among the <see cref="WithdrawnReplicas"/>.</summary>
    public required Func<TopicPartition, bool> IsWithdrawn { get; init; }

    /// <summary>Whether leaders may delete records by outdated settings, which this broker's followers must not repeat.</summary>
    public Func<bool> IsMetadataUnverified { get; init; } = static () => false;

    /// <summary>Asks the controller to change an ISR. Never waits.</summary>
    public required Action<Partition, IsrChange> Propose { get; init; }
}
