namespace Barnabas.Storage.Segments;

/// <summary>The segments of a log in the order of their base offsets. Never empty once the log is open. Immutable: a change creates a new set.</summary>
internal sealed class SegmentSet(LogSegment[] segments)
{
    public static SegmentSet Empty { get; } = new([]);

    public ReadOnlySpan<LogSegment> All => segments;

    public int Count => segments.Length;

    public LogSegment this[int i] => segments[i];

    public LogSegment First => segments[0];

    public LogSegment Active => segments[^1];

    /// <summary>Created on first use. A closed segment gets no further aborts for as long as this is the log's set.</summary>
    public AbortSearch Aborts => field ??= new AbortSearch(segments);

    /// <summary>
    /// Returns the index of the segment that contains an offset: the last one whose base offset is not above it.
    /// Returns -1 if the offset is below all segments.
    /// </summary>
    public int Floor(long offset)
    {
        int low = 0;
        int high = segments.Length;
        while (low < high)
        {
            int middle = low + ((high - low) / 2);
            if (segments[middle].BaseOffset <= offset)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low - 1;
    }

    public SegmentSet With(LogSegment segment) => new([.. segments, segment]);

    public SegmentSet WithoutFirst(int count) => new(segments[count..]);

    /// <summary>Returns a set with new segments in place of <paramref name="count"/> others.</summary>
    public SegmentSet Replace(int start, int count, IEnumerable<LogSegment> with) => new([.. segments[..start], .. with, .. segments[(start + count)..]]);

    /// <summary>Returns the first <paramref name="count"/> segments.</summary>
    public SegmentSet Take(int count) => new(segments[..count]);
}
