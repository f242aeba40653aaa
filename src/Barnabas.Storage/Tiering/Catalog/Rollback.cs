namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// Under Apache Kafka or an earlier release, a cluster that was put back from a backup without its store used epochs and
/// offsets again. In such a bucket, the sign is a broker that has uploaded two different segments with one start.
/// </summary>
/// <param name="Offset">Where both start.</param>
/// <param name="TimeMs">When the second was uploaded.</param>
internal sealed record Rollback(long Offset, long TimeMs)
{
    /// <summary>No count of elections gets this high. Such an epoch comes from the clock, and has only one history.</summary>
    private const int FirstClockEpoch = 1 << 24;

    /// <summary>Returns null if the two uploads show none.</summary>
    public static Rollback? Between(RemoteSegment first, RemoteSegment second)
    {
        bool isRepeated = (first.BrokerId, first.StartOffset) == (second.BrokerId, second.StartOffset)
            && first.EventTimestampMs < second.EventTimestampMs;

        // As after an unclean election.
        bool hasLaterEpoch = second.Epochs.Any(entry => entry.Epoch > first.LastEpoch && entry.StartOffset <= first.EndOffset);
        return isRepeated && second.LastEpoch < FirstClockEpoch && !hasLaterEpoch && ShapeOf(first) != ShapeOf(second)
            ? new Rollback(second.StartOffset, second.EventTimestampMs)
            : null;
    }

    /// <summary>Returns those that the segments of one partition show.</summary>
    public static IEnumerable<Rollback> Among(IEnumerable<RemoteSegment> segments) => segments
        .GroupBy(static segment => segment.StartOffset)
        .SelectMany(static sameStart => sameStart.SelectMany(_ => sameStart, Between))
        .OfType<Rollback>();

    public bool GaveUp(RemoteSegment segment) => segment.StartOffset >= Offset && segment.EventTimestampMs < TimeMs;

    private static (long, int, long) ShapeOf(RemoteSegment segment) => (segment.EndOffset, segment.SizeInBytes, segment.MaxTimestampMs);
}
