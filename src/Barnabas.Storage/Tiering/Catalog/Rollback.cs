namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// A cluster that was put back from a backup without its store uses epochs and offsets again, so epochs do not tell its
/// records from those that it gave up. The sign is a broker that has uploaded two different segments with one start.
/// </summary>
/// <param name="Offset">Where both start.</param>
/// <param name="TimeMs">When the second was uploaded.</param>
internal sealed record Rollback(long Offset, long TimeMs)
{
    /// <summary>Returns null if the two uploads show none.</summary>
    public static Rollback? Between(RemoteSegment first, RemoteSegment second)
    {
        bool isRepeated = (first.BrokerId, first.StartOffset) == (second.BrokerId, second.StartOffset)
            && first.EventTimestampMs < second.EventTimestampMs;

        // As after an unclean election.
        bool hasLaterEpoch = second.Epochs.Any(entry => entry.Epoch > first.LastEpoch && entry.StartOffset <= first.EndOffset);
        return isRepeated && !hasLaterEpoch && ShapeOf(first) != ShapeOf(second)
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
