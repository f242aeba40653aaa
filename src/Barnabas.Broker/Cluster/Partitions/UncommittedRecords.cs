namespace Barnabas.Broker.Partitions;

/// <summary>
/// Tracks what waits for the high watermark of a partition: the sizes of the appended batches, for long polls that wait for a number of bytes, and producers
/// with acks=all. Owned by the partition, which calls it under its lock.
/// </summary>
internal sealed class UncommittedRecords
{
    private readonly Queue<(long End, long Bytes)> _appended = new();
    private readonly PriorityQueue<ReplicationWait, long> _waits = new();

    /// <summary>The lowest offset that a producer waits for; null if none waits.</summary>
    public long? FirstAwaited => _waits.TryPeek(out _, out long offset) ? offset : null;

    public void Add(long end, long bytes) => _appended.Enqueue((end, bytes));

    public void Add(ReplicationWait wait) => _waits.Enqueue(wait, wait.Offset);

    /// <summary>Returns how many bytes below the high watermark were not committed before.</summary>
    public long TakeBytes(long highWatermark)
    {
        long bytes = 0;
        while (_appended.TryPeek(out var oldest) && oldest.End <= highWatermark)
        {
            bytes += _appended.Dequeue().Bytes;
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
        _appended.Clear();
        return TakeWaits(long.MaxValue);
    }
}
