namespace Barnabas.Coordination.Sharing;

/// <summary>Consecutive offsets, both ends included, whose records are alike in everything that a share partition knows about them.</summary>
internal record struct RecordRange(long First, long Last, RecordState State)
{
    public const long Never = long.MaxValue;

    /// <summary>A record keeps failing, for the status and the tools, once this many of its deliveries have failed.</summary>
    private const int ReportedFailures = 3;

    public short DeliveryCount { get; set; }

    /// <summary>How many records the last delivery of these records had.</summary>
    public int DeliverySize { get; set; }

    /// <summary>Null unless the records are acquired. It stays set while the holder's acknowledgement is written, because that may fail.</summary>
    public LockHolder? Holder { get; set; }

    /// <summary>When the lock of acquired records expires, or the back-off of available ones ends.</summary>
    public long DueMs { get; set; } = Never;

    /// <summary>When the records first returned from a delivery that counts.</summary>
    public long FailingSinceMs { get; set; } = Never;

    /// <summary>The state that the records get once the share coordinator has stored it. Until then nothing else happens to them.</summary>
    public RecordState? Next { get; set; }

    /// <summary>Whether <see cref="Next"/> is part of the write in flight. If not, it waits for the next write.</summary>
    public bool IsWriting { get; set; }

    /// <summary>Why the records are given up, if they are.</summary>
    public GiveUpReason Reason { get; set; }

    /// <summary>Whether the records return from a delivery that does not count, and so need no back-off.</summary>
    public bool IsExcused { get; set; }

    public readonly long Length => Last - First + 1;

    public readonly bool IsSettled => State is RecordState.Acknowledged or RecordState.Archived;

    public readonly bool HasFailed => FailingSinceMs != Never;

    public readonly bool KeepsFailing => HasFailed && (Next is null or RecordState.Available) && State switch
    {
        RecordState.Available => DeliveryCount >= ReportedFailures,
        RecordState.Acquired => DeliveryCount > ReportedFailures,
        _ => false,
    };

    /// <summary>Whether the records are available, and stay so. Their back-off may still run.</summary>
    public readonly bool IsFree => State == RecordState.Available && Next is null;

    public readonly bool IsWaiting => IsFree && HasFailed;

    /// <summary>Settled records are never written again, so they forget their history and merge with their settled neighbours.</summary>
    public static RecordRange Settled(long first, long last) => new(first, last, RecordState.Archived);

    public readonly bool IsDeliverable(long nowMs) => IsFree && (!HasFailed || DueMs <= nowMs);

    public readonly bool IsLike(in RecordRange other) =>
        State == other.State && DueMs == other.DueMs && Holder == other.Holder && DeliveryCount == other.DeliveryCount && DeliverySize == other.DeliverySize
        && Next == other.Next && IsWriting == other.IsWriting && Reason == other.Reason
        && FailingSinceMs == other.FailingSinceMs && IsExcused == other.IsExcused;
}
