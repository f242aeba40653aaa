namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// Apache Kafka looks for an offset only in the segment that begins last before it. So a segment within another one can hide
/// the rest of that one, unless they are recorded in the order of their uploads. Pure.
/// </summary>
internal static class NestedSegments
{
    /// <summary>Leaves out the segments whose records are all in one that ends later.</summary>
    public static IEnumerable<RemoteSegment> Without(IEnumerable<RemoteSegment> segments)
    {
        List<RemoteSegment> open = [];
        foreach (RemoteSegment segment in segments.OrderBy(static segment => (segment.StartOffset, -segment.EndOffset)))
        {
            open.RemoveAll(earlier => earlier.EndOffset < segment.StartOffset);
            if (!open.Exists(earlier => GoesBeyond(earlier, segment)))
            {
                open.Add(segment);
                yield return segment;
            }
        }
    }

    private static bool GoesBeyond(RemoteSegment outer, RemoteSegment inner)
    {
        var history = new EpochHistory(outer.Epochs, outer.EndOffset + 1);
        return outer.EndOffset > inner.EndOffset && history.AgreedEnd(inner) > inner.EndOffset;
    }
}
