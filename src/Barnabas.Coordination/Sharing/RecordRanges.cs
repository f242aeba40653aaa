using System.Runtime.InteropServices;

namespace Barnabas.Coordination.Sharing;

/// <summary>
/// The records from a share partition's start offset to its end offset, as a sorted list of ranges without holes. A change splits the ranges at its
/// boundaries, edits them in place, and calls <see cref="Compact"/>; each step is one pass. Records that wait for another delivery are kept in
/// <see cref="WaitingRecords"/>, and look settled here, so that the list is only as long as the work in flight. Not thread-safe.
/// </summary>
internal sealed class RecordRanges(long start)
{
    /// <summary>A list that has grown beyond this gives its memory back when it is nearly empty.</summary>
    private const int KeptCapacity = 64;

    private readonly List<RecordRange> _ranges = [];

    public WaitingRecords Waiting { get; } = new();

    /// <summary>Every record below this offset is settled.</summary>
    public long Start { get; private set; } = start;

    /// <summary>The offset after the last range.</summary>
    public long End { get; private set; } = start;

    /// <summary>Valid until ranges are added, split or compacted.</summary>
    public Span<RecordRange> All => CollectionsMarshal.AsSpan(_ranges);

    /// <summary>The ranges in the list and then the waiting ones, without a copy.</summary>
    public IEnumerable<RecordRange> Unsettled => _ranges.Where(static range => !range.IsSettled).Concat(Waiting.Ranges);

    /// <summary>Returns the ranges that have an offset between two offsets, both included.</summary>
    public Span<RecordRange> Overlapping(long first, long last) =>
        first > last ? [] : All[IndexOf(first)..Math.Min(IndexOf(last) + 1, last < Start ? 0 : _ranges.Count)];

    /// <summary>Adds the ranges that have an offset between two offsets to a list, with the waiting records in their places.</summary>
    public void CopyTo(List<RecordRange> copy, long first, long last)
    {
        foreach (var range in Overlapping(first, last))
        {
            long next = range.First;
            if (range.IsSettled && Waiting.Count > 0)
            {
                foreach (var waiting in Waiting.Overlapping(Math.Max(first, range.First), Math.Min(last, range.Last)))
                {
                    if (waiting.First > next)
                    {
                        copy.Add(RecordRange.Settled(next, waiting.First - 1));
                    }

                    copy.Add(waiting);
                    next = waiting.Last + 1;
                }
            }

            if (next <= range.Last)
            {
                copy.Add(range with { First = next });
            }
        }
    }

    /// <summary>
    /// Returns ranges that cover exactly these offsets, as far as they are above the start offset. Offsets that are new
    /// are available, and waiting records are in the list until it is compacted.
    /// </summary>
    public Span<RecordRange> Cover(long first, long last)
    {
        Append(new RecordRange(End, last, RecordState.Available));
        while (Waiting.TakeFirst(first, last) is { } waiting)
        {
            SplitAt(waiting.First, waiting.Last + 1);
            All[IndexOf(waiting.First)] = waiting;
        }

        SplitAt(first, last + 1);
        return Overlapping(first, last);
    }

    /// <summary>Adds a range, unless it is empty. It must begin at <see cref="End"/>.</summary>
    public void Append(in RecordRange range)
    {
        if (range.Last >= End)
        {
            _ranges.Add(range);
            End = range.Last + 1;
        }
    }

    /// <summary>Makes a range begin at each of the offsets, which must be in ascending order. Offsets outside the ranges are ignored.</summary>
    public void SplitAt(params ReadOnlySpan<long> offsets)
    {
        int from = _ranges.Count - 1;
        int to = from + offsets.Length;
        CollectionsMarshal.SetCount(_ranges, to + 1);
        var ranges = All;

        // From the back, so that each range moves once however many splits there are.
        for (int i = offsets.Length - 1; i >= 0; i--)
        {
            while (from >= 0 && ranges[from].First >= offsets[i])
            {
                ranges[to--] = ranges[from--];
            }

            if (from >= 0 && ranges[from].Last >= offsets[i])
            {
                ranges[to--] = ranges[from] with { First = offsets[i] };
                ranges[from].Last = offsets[i] - 1;
            }
        }

        _ranges.RemoveRange(from + 1, to - from);
    }

    /// <summary>Takes waiting records out, merges neighbours that are alike, and moves the start offset over settled records.</summary>
    public void Compact()
    {
        var ranges = All;
        int count = 0;
        long firstWaiting = Waiting.First;
        foreach (ref var range in ranges)
        {
            if (range.IsWaiting)
            {
                Waiting.Add(range);
                firstWaiting = Math.Min(firstWaiting, range.First);
                range = RecordRange.Settled(range.First, range.Last);
            }

            if (count == 0 && range.IsSettled)
            {
                Start = Math.Min(range.Last + 1, firstWaiting);
                if (Start <= range.Last)
                {
                    ranges[count++] = range with { First = Start };
                }
            }
            else if (count > 0 && ranges[count - 1].IsLike(range))
            {
                ranges[count - 1].Last = range.Last;
            }
            else
            {
                ranges[count++] = range;
            }
        }

        _ranges.RemoveRange(count, _ranges.Count - count);
        if (_ranges.Capacity > KeptCapacity && count < _ranges.Capacity / 16)
        {
            _ranges.Capacity = Math.Max(2 * count, KeptCapacity);
        }
    }

    /// <summary>Returns the index of the first range that ends at or after an offset, or the number of ranges.</summary>
    private int IndexOf(long offset)
    {
        var ranges = All;
        var (low, high) = (0, ranges.Length);
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = ranges[middle].Last < offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
