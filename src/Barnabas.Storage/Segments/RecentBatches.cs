namespace Barnabas.Storage.Segments;

/// <summary>Where the last few batches of a segment are, so that readers who keep up need not search its file. Thread-safe.</summary>
internal sealed class RecentBatches
{
    private const int Capacity = 8;

    /// <summary>A reader that keeps asking may have met a damaged header, which only a search of the file reports.</summary>
    private const int FindsPerBatch = 32;

    private readonly Lock _gate = new();
    private readonly SegmentPosition[] _ring = new SegmentPosition[Capacity];
    private int _added;
    private int _end;
    private int _findsLeft;

    public void Add(in BatchFrame frame, int position)
    {
        lock (_gate)
        {
            // An append that failed halfway is overwritten by the next one.
            _added = position == _end ? _added : 0;
            _ring[_added++ % Capacity] = new(frame.BaseOffset, frame.LastOffset, position, (int)frame.Size, frame.MaxTimestamp);
            _end = position + (int)frame.Size;
            _findsLeft = FindsPerBatch;
        }
    }

    /// <summary>Finds the batch with the offset among the first <paramref name="end"/> bytes. False means unknown.</summary>
    public bool TryFind(long offset, int end, out SegmentPosition found)
    {
        lock (_gate)
        {
            for (int i = _added - 1; i >= Math.Max(_added - Capacity, 0) && _findsLeft > 0; i--)
            {
                found = _ring[i % Capacity];
                if (found.BaseOffset <= offset && offset <= found.LastOffset)
                {
                    _findsLeft--;
                    return found.Position + found.Size <= end;
                }
            }
        }

        found = default;
        return false;
    }
}
