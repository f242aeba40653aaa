namespace Barnabas.Coordination.Sharing;

/// <summary>
/// The records of a share partition that have failed and wait for another delivery, in two trees: by offset, and by the
/// end of their back-off. So a fetch costs the same however many of them there are. Not thread-safe.
/// </summary>
internal sealed class WaitingRecords
{
    /// <summary>The ranges are disjoint, and a range that is searched for equals those that it overlaps.</summary>
    private static readonly Comparer<RecordRange> ByOffset =
        Comparer<RecordRange>.Create(static (one, other) => one.Last < other.First ? -1 : one.First > other.Last ? 1 : 0);

    /// <summary>Null until a record fails, which in most share partitions is never.</summary>
    private SortedSet<RecordRange>? _byOffset;
    private SortedSet<(long DueMs, long First)>? _byDue;

    public long Count { get; private set; }

    /// <summary>How many of the records <see cref="RecordRange.KeepsFailing">keep failing</see>.</summary>
    public long Failing { get; private set; }

    /// <summary>In ascending order.</summary>
    public IReadOnlyCollection<RecordRange> Ranges => _byOffset is null ? Array.Empty<RecordRange>() : _byOffset;

    /// <summary>The lowest offset, or the largest number if no record waits.</summary>
    public long First => Count == 0 ? long.MaxValue : _byOffset!.Min.First;

    /// <summary>Returns the offset whose back-off ended first; null if none has ended.</summary>
    public long? FirstDue(long nowMs) => Count > 0 && _byDue!.Min is var next && next.DueMs <= nowMs ? next.First : null;

    /// <summary>Returns when a first record becomes due, or else when the last one does; never if all are due.</summary>
    public long NextDueMs(long nowMs)
    {
        if (Count == 0 || _byDue!.Max.DueMs <= nowMs)
        {
            return RecordRange.Never;
        }

        return _byDue.Min.DueMs > nowMs ? _byDue.Min.DueMs : _byDue.Max.DueMs;
    }

    /// <summary>Returns the ranges that have an offset between two offsets, both included, in ascending order.</summary>
    public IEnumerable<RecordRange> Overlapping(long first, long last) => HasAny(first, last) ? Between(first, last) : Array.Empty<RecordRange>();

    /// <summary>Adds records, and merges them with neighbours that are alike.</summary>
    public void Add(RecordRange range)
    {
        _byOffset ??= new SortedSet<RecordRange>(ByOffset);
        _byDue ??= [];
        foreach (long offset in (ReadOnlySpan<long>)[range.First - 1, range.Last + 1])
        {
            if (_byOffset.TryGetValue(Probe(offset, offset), out var neighbour) && neighbour.IsLike(range))
            {
                Remove(neighbour);
                range.First = Math.Min(range.First, neighbour.First);
                range.Last = Math.Max(range.Last, neighbour.Last);
            }
        }

        Insert(range);
    }

    /// <summary>Removes and returns the first records between two offsets, both included; null if there are none.</summary>
    public RecordRange? TakeFirst(long first, long last)
    {
        if (!HasAny(first, last))
        {
            return null;
        }

        var found = Between(first, last).Min;
        Remove(found);
        Insert(found with { Last = first - 1 });
        Insert(found with { First = last + 1 });
        return found with { First = Math.Max(found.First, first), Last = Math.Min(found.Last, last) };
    }

    private static RecordRange Probe(long first, long last) => new(first, last, RecordState.Available);

    private bool HasAny(long first, long last) => Count > 0 && first <= last && _byOffset!.Contains(Probe(first, last));

    private SortedSet<RecordRange> Between(long first, long last) => _byOffset!.GetViewBetween(Probe(first, first), Probe(last, last));

    private void Insert(in RecordRange range)
    {
        if (range.Length > 0)
        {
            _byOffset!.Add(range);
            _byDue!.Add((range.DueMs, range.First));
            Count += range.Length;
            Failing += range.KeepsFailing ? range.Length : 0;
        }
    }

    private void Remove(in RecordRange range)
    {
        _byOffset!.Remove(range);
        _byDue!.Remove((range.DueMs, range.First));
        Count -= range.Length;
        Failing -= range.KeepsFailing ? range.Length : 0;
    }
}
