namespace Barnabas.Coordination.Sharing;

/// <summary>The settings of a share group that its share partitions follow. Immutable.</summary>
internal sealed record SharePartitionSettings
{
    /// <summary><c>share.record.lock.duration.ms</c>.</summary>
    public int LockDurationMs { get; init; } = 30_000;

    /// <summary><c>share.delivery.count.limit</c>. From this delivery on, a record travels alone.</summary>
    public int DeliveryLimit { get; init; } = 5;

    /// <summary>Whether a record is given up at that limit, because the user has set it or has named a dead-letter topic.</summary>
    public bool GivesUp { get; init; }

    /// <summary><c>share.partition.max.record.locks</c>: how many records are locked, and how far new records may be from the oldest first delivery.</summary>
    public int MaxInFlight { get; init; } = 2000;

    /// <summary>No new record is delivered while this many have failed and are not settled.</summary>
    public int MaxWaiting { get; init; } = SharePartition.MaxWaiting;

    /// <summary><c>share.renew.acknowledge.enable</c>.</summary>
    public bool AllowsRenewal { get; init; } = true;

    public ReleaseBackoff Backoff { get; init; }

    /// <summary>Whether records that are rejected, or have reached the delivery limit, become dead letters.</summary>
    public bool HasDeadLetters { get; init; }
}
