namespace Barnabas.Coordination.Groups.Streams;

/// <summary>The configuration of one Streams group. Keys that the group does not set come from the broker's <c>group.streams.*</c>. Immutable.</summary>
internal sealed record StreamsGroupSettings
{
    public static StreamsGroupSettings Default { get; } = new();

    /// <summary><c>streams.session.timeout.ms</c></summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>streams.heartbeat.interval.ms</c></summary>
    public int HeartbeatIntervalMs { get; init; } = 5000;

    /// <summary><c>streams.assignment.interval.ms</c></summary>
    public int AssignmentIntervalMs { get; init; } = 1000;

    /// <summary><c>streams.initial.rebalance.delay.ms</c></summary>
    public int InitialRebalanceDelayMs { get; init; } = 3000;

    /// <summary><c>streams.num.standby.replicas</c></summary>
    public int StandbyReplicas { get; init; }

    /// <summary><c>streams.task.offset.interval.ms</c></summary>
    public int TaskOffsetIntervalMs { get; init; } = 60_000;

    /// <summary><c>streams.acceptable.recovery.lag</c></summary>
    public long AcceptableRecoveryLag { get; init; } = 10_000;

    /// <summary><c>streams.rack.aware.assignment.tags</c>. As in Kafka 4.4, members are told which of them they lack, but the assignor ignores them.</summary>
    public IReadOnlyList<string> RackAwareTags { get; init; } = [];

    /// <summary><c>group.streams.max.size</c></summary>
    public int MaxSize { get; init; } = int.MaxValue;
}
