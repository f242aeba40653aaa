namespace Barnabas.Client.Administration.Offsets;

/// <summary>Specifies an offset to find in a partition.</summary>
public readonly record struct OffsetSpec
{
    private OffsetSpec(long timestamp, short firstVersion)
    {
        Timestamp = timestamp;
        FirstVersion = firstVersion;
    }

    /// <summary>The offset after the last record. With <c>read_committed</c>, the offset after the last record whose transaction has ended.</summary>
    public static OffsetSpec Latest => new(-1, 0);

    /// <summary>The first record that still exists.</summary>
    public static OffsetSpec Earliest => new(-2, 0);

    /// <summary>The record with the greatest timestamp.</summary>
    public static OffsetSpec MaxTimestamp => new(-3, 7);

    /// <summary>The first record on the broker's own disk.</summary>
    public static OffsetSpec EarliestLocal => new(-4, 8);

    /// <summary>The last record in tiered storage.</summary>
    public static OffsetSpec LatestTiered => new(-5, 9);

    /// <summary>The first record that is not in tiered storage yet.</summary>
    public static OffsetSpec EarliestPendingUpload => new(-6, 11);

    /// <summary>The value that stands for this in a ListOffsets request.</summary>
    internal long Timestamp { get; }

    /// <summary>The first version of ListOffsets that supports this.</summary>
    internal short FirstVersion { get; }

    /// <summary>The first record with this timestamp or a later one, in milliseconds since the epoch.</summary>
    public static OffsetSpec ForTimestamp(long timestamp) => timestamp >= 0
        ? new(timestamp, 0)
        : throw new ArgumentOutOfRangeException(nameof(timestamp), timestamp, "The timestamp must not be negative.");
}
