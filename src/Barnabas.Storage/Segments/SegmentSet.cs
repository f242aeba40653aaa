namespace Barnabas.Storage.Segments;

/// <summary>The segments of a log in the order of their base offsets. Never empty once the log is open. Immutable: a change creates a new set.</summary>
/// <param name="segments">The segments, after those that are skipped.</param>
/// <param name="skipped">The number of removed segments at the start of the array.</param>
internal sealed class SegmentSet(LogSegment[] segments, int skipped = 0)
{
    public static SegmentSet Empty { get; } = new([]);

    public ReadOnlySpan<LogSegment> All => segments.AsSpan(skipped);

    public int Count => segments.Length - skipped;

    public LogSegment this[int i] => All[i];

    public LogSegment First => segments[skipped];

    public LogSegment Active => segments[^1];

    /// <summary>Created on first use. A closed segment gets no further aborts for as long as this is the log's set.</summary>
    public AbortSearch Aborts => field ??= new AbortSearch(new ArraySegment<LogSegment>(segments, skipped, Count));

    /// <summary>
    /// Returns the index of the segment that contains an offset: the last one whose base offset is not above it.
    /// Returns -1 if the offset is below all segments.
    /// </summary>
    public int Floor(long offset)
    {
        int low = skipped;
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

        return low - 1 - skipped;
    }

    public SegmentSet With(LogSegment segment) => new([.. All, segment]);

    /// <summary>Shares the array until most of it is skipped, so that retention does not copy a long log in each of its steps.</summary>
    public SegmentSet WithoutFirst(int count) =>
        skipped + count < segments.Length / 2 ? new(segments, skipped + count) : new([.. All[count..]]);

    /// <summary>Returns a set with new segments in place of <paramref name="count"/> others.</summary>
    public SegmentSet Replace(int start, int count, IEnumerable<LogSegment> with) => new([.. All[..start], .. with, .. All[(start + count)..]]);

    /// <summary>Returns the first <paramref name="count"/> segments.</summary>
    public SegmentSet Take(int count) => new([.. All[..count]]);
}
