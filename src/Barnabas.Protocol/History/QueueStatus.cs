namespace Barnabas.Protocol.History;

/// <summary>What a share partition is doing now, as its leader sees it. Immutable.</summary>
internal sealed record QueueStatus(string Group, string Topic, int Partition)
{
    /// <summary>The first offset that is not settled.</summary>
    public long StartOffset { get; init; }

    /// <summary>How many records consumers hold.</summary>
    public long Acquired { get; init; }

    /// <summary>How many records were delivered before and wait for another delivery.</summary>
    public long Released { get; init; }

    /// <summary>How many records wait to be written as dead letters.</summary>
    public long Archiving { get; init; }

    /// <summary>How many dead letters were written since the leader loaded the share partition.</summary>
    public long DeadLetters { get; init; }

    /// <summary>Why the last attempt to write a dead letter failed, or null if none is failing.</summary>
    public string? DeadLetterProblem { get; init; }

    /// <summary>Whether <c>share.partition.max.record.locks</c> is reached, so that no new record is delivered until the start offset moves.</summary>
    public bool IsFull { get; init; }

    /// <summary>The state of the record at <see cref="StartOffset"/>.</summary>
    public QueueHead Head { get; init; }

    /// <summary>The id of the member that holds the record at <see cref="StartOffset"/>, if it is acquired.</summary>
    public string? Holder { get; init; }

    /// <summary>How often the record at <see cref="StartOffset"/> has been delivered.</summary>
    public int DeliveryCount { get; init; }

    /// <summary>The group's <c>share.delivery.count.limit</c>.</summary>
    public int DeliveryLimit { get; init; }

    /// <summary>The time until the lock of the record at <see cref="StartOffset"/> expires, or until its back-off ends; otherwise 0.</summary>
    public long RemainingMs { get; init; }
}
