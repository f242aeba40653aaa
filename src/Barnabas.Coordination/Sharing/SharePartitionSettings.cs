namespace Barnabas.Coordination.Sharing;

/// <summary>The settings of a share group that its share partitions follow. Immutable.</summary>
internal sealed record SharePartitionSettings
{
    /// <summary><c>share.record.lock.duration.ms</c>.</summary>
    public int LockDurationMs { get; init; } = 30_000;

    /// <summary><c>share.delivery.count.limit</c>.</summary>
    public int DeliveryLimit { get; init; } = 5;

    /// <summary><c>share.partition.max.record.locks</c>: the largest distance from the start offset at which new records are delivered.</summary>
    public int MaxInFlight { get; init; } = 2000;

    /// <summary><c>share.renew.acknowledge.enable</c>.</summary>
    public bool AllowsRenewal { get; init; } = true;

    public ReleaseBackoff Backoff { get; init; }

    /// <summary>Whether records that are rejected, or have reached the delivery limit, become dead letters.</summary>
    public bool HasDeadLetters { get; init; }
}
