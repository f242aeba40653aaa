namespace Barnabas.Coordination.Groups;

/// <summary>
/// The configuration of one consumer group. Keys that the group does not set come from the broker's <c>group.consumer.*</c>. Immutable.
/// </summary>
internal sealed record ConsumerGroupSettings
{
    /// <summary><c>consumer.session.timeout.ms</c></summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>consumer.heartbeat.interval.ms</c></summary>
    public int HeartbeatIntervalMs { get; init; } = 5000;

    /// <summary><c>consumer.assignment.interval.ms</c></summary>
    public int AssignmentIntervalMs { get; init; } = 1000;
}
