namespace Barnabas.Broker.Partitions;

/// <summary>
/// Tracks what waits for the high watermark of a partition: the sizes of the appended batches, for long polls that wait for a number of bytes, and producers
/// that await their acknowledgement. Owned by the partition, which calls it under its lock.
/// </summary>
internal sealed class UncommittedRecords
{
    private readonly PriorityQueue<ReplicationWait, long> _waits = new();

    /// <summary>Outside the queue, because a new array in each of thousands of old partitions would make the next collections long.</summary>
    private (long End, long Bytes)? _oldest;
    private Queue<(long End, long Bytes)>? _later;

    /// <summary>The lowest offset that a producer waits for; null if none waits.</summary>
    public long? FirstAwaited => _waits.TryPeek(out _, out long offset) ? offset : null;

    public void Add(long end, long bytes)
    {
        if (_oldest is null)
        {
            _oldest = (end, bytes);
        }
        else
        {
            (_later ??= new()).Enqueue((end, bytes));
        }
    }

    public void Add(ReplicationWait wait) => _waits.Enqueue(wait, wait.Offset);

    /// <summary>Returns how many bytes below the high watermark were not committed before.</summary>
    public long TakeBytes(long highWatermark)
    {
        long bytes = 0;
        while (_oldest is { } oldest && oldest.End <= highWatermark)
        {
            bytes += oldest.Bytes;
            _oldest = _later is { Count: > 0 } ? _later.Dequeue() : null;
        }

        return bytes;
    }

    /// <summary>Returns the waits that the high watermark has reached, or null. End them after the lock is released.</summary>
    public List<ReplicationWait>? TakeWaits(long highWatermark)
    {
        List<ReplicationWait>? reached = null;
        while (_waits.TryPeek(out var first, out long offset) && offset <= highWatermark)
        {
            _waits.Dequeue();
            (reached ??= []).Add(first);
        }

        return reached;
    }

    /// <summary>Clears the sizes, and returns all waits, because this broker is no longer the leader.</summary>
    public List<ReplicationWait>? Clear()
    {
        _oldest = null;
        _later?.Clear();
        return TakeWaits(long.MaxValue);
    }
}
