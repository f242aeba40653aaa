namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// The configuration of one share group's membership. Keys that the group does not set come from the broker's <c>group.share.*</c>. Immutable.
/// </summary>
internal sealed record ShareGroupSettings
{
    /// <summary><c>share.session.timeout.ms</c></summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>share.heartbeat.interval.ms</c></summary>
    public int HeartbeatIntervalMs { get; init; } = 5000;

    /// <summary><c>share.assignment.interval.ms</c></summary>
    public int AssignmentIntervalMs { get; init; } = 1000;

    /// <summary><c>group.share.max.size</c></summary>
    public int MaxSize { get; init; } = 200;

    /// <summary><c>group.share.initialize.retry.interval.ms</c></summary>
    public int InitializeRetryIntervalMs { get; init; } = 30_000;
}
