namespace Barnabas.Metadata.Status;

/// <summary>The input of a <see cref="Diagnosis"/>, from a node's metadata or from a client's requests. Immutable.</summary>
/// <param name="Brokers">All brokers, also the stopped ones.</param>
/// <param name="Partitions">At least the partitions that lack a responding leader or an in-sync replica.</param>
internal sealed record ClusterFacts(IReadOnlyDictionary<int, BrokerState> Brokers, IReadOnlyList<PartitionFact> Partitions)
{
    /// <summary>The problems that the nodes have found in themselves.</summary>
    public IReadOnlyList<Problem> Reported { get; init; } = [];

    /// <summary>When brokers went down, in Unix milliseconds like all times here.</summary>
    public IReadOnlyDictionary<int, long?> DownSinceMs { get; init; } = new Dictionary<int, long?>();

    public bool LacksController { get; init; }

    /// <summary>When a controller last accepted a broker's heartbeat.</summary>
    public long? LastHeartbeatMs { get; init; }

    /// <summary>The quorum's voters, as far as they are known. Null in ZooKeeper mode.</summary>
    public IReadOnlyList<int>? Voters { get; init; }

    /// <summary>The voters that are not brokers, and have not responded.</summary>
    public IReadOnlyList<int> SilentControllers { get; init; } = [];

    /// <summary>When each voter last fetched, by the leader's clock; -1 if it never has. The leader has its present time.</summary>
    public IReadOnlyList<(int Voter, long TimeMs)> LastFetches { get; init; } = [];

    public BrokerState StateOf(int broker) => Brokers.GetValueOrDefault(broker, BrokerState.Down);
}

/// <summary>A partition's replicas. The leader is -1 if there is none. Immutable.</summary>
internal sealed record PartitionFact(PartitionName Id, int Leader, IReadOnlyList<int> Replicas, IReadOnlyList<int> Isr)
{
    public bool IsInternal { get; init; }

    public IReadOnlyList<int> Offline { get; init; } = [];

    /// <summary>The replicas that a reassignment is adding.</summary>
    public IReadOnlyList<int> Adding { get; init; } = [];

    public bool IsBelowMinIsr { get; init; }

    public long? SinceMs { get; init; }

    /// <summary>The replicas that the election waits for, in words.</summary>
    public string? Awaited { get; init; }

    /// <summary>The throttles that apply to its followers that are out of sync.</summary>
    public IReadOnlyList<ThrottleFact> Throttles { get; init; } = [];
}

/// <summary>A replication throttle's rate on one broker, which that broker may take from the cluster's defaults. Immutable.</summary>
internal sealed record ThrottleFact(int Broker, string Key, long BytesPerSecond, bool IsDefault)
{
    public string Text => $"Broker {Broker} throttles the replication with {Key}={BytesPerSecond}.";

    public string Fix => "If no move of replicas needs the throttle, run `barnabas configs --bootstrap-server HOST:PORT --alter "
        + $"{(IsDefault ? "--broker-defaults" : $"--broker {Broker}")} --delete-config {Key}`.";
}

internal enum BrokerState
{
    Up,

    /// <summary>The metadata lists the broker as running, but it does not respond.</summary>
    Unknown,

    Down,
}
