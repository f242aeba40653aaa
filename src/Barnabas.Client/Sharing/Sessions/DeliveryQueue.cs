using Barnabas.Client.Errors;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>
/// Where acquired records and the application's readers meet: one side or the other waits, first come first served. The waiting readers are the only reason to
/// fetch. Pure logic, guarded by the loop's lock.
/// </summary>
internal sealed class DeliveryQueue(int maxRecords, int prefetch)
{
    /// <summary>How long the wish of a poll outlives its timeout, so that polls with a very short one get records too.</summary>
    private const int AfterTimeoutMs = 500;

    private readonly Queue<RecordLock> _records = new();
    private readonly Stack<RecordLock> _putBack = new();
    private readonly LinkedList<Reader> _readers = new();
    private long _wanted;
    private long _timedOutUntilMs = long.MinValue;
    private KafkaException? _failure;

    /// <summary>When the application last took a record, or renewed one.</summary>
    public long LastReadMs { get; set; } = long.MinValue;

    /// <summary>When the application last called, or stopped waiting.</summary>
    public long LastActiveMs { get; set; }

    public bool HasReaders => _readers.Count > 0;

    /// <summary>How many records to acquire.</summary>
    public int Wanted(long nowMs) =>
        nowMs < _timedOutUntilMs ? maxRecords : (int)Math.Min(_wanted + (HasReaders ? prefetch : 0), maxRecords);

    /// <summary>Returns up to <paramref name="max"/> records; null if there are none.</summary>
    /// <exception cref="KafkaException">A failure that no reader has seen yet.</exception>
    public List<RecordLock>? Take(int max, long nowMs)
    {
        LastActiveMs = nowMs;
        if (_failure is { } failure)
        {
            _failure = null;
            throw failure;
        }

        return TakeRecords(max, nowMs);
    }

    /// <summary>Adds a reader that <see cref="Take"/> has left without records.</summary>
    public Reader Wait(int wanted, int max)
    {
        var reader = new Reader(wanted, max);
        reader.Place = _readers.AddLast(reader);
        _wanted += wanted;
        return reader;
    }

    /// <summary>Removes a reader that has stopped waiting. Returns false if it has a result after all.</summary>
    public bool Withdraw(Reader reader, bool isTimeout, long nowMs)
    {
        LastActiveMs = nowMs;
        if (reader.Task.IsCompleted)
        {
            return false;
        }

        Remove(reader);
        _timedOutUntilMs = isTimeout ? nowMs + AfterTimeoutMs : _timedOutUntilMs;
        return true;
    }

    public void Add(List<RecordLock> acquired, long nowMs)
    {
        acquired.ForEach(_records.Enqueue);
        _timedOutUntilMs = acquired.Count > 0 ? long.MinValue : _timedOutUntilMs;
        Serve(nowMs);
    }

    /// <summary>Returns records that were taken but not delivered to the front of the queue.</summary>
    public void PutBack(List<RecordLock> locks, long nowMs)
    {
        for (int index = locks.Count - 1; index >= 0; index--)
        {
            locks[index].IsDelivered = false;
            _putBack.Push(locks[index]);
        }

        Serve(nowMs);
    }

    /// <summary>Throws a failure to one reader: the first that waits, or else the next to come. A failure that is still unseen is kept instead.</summary>
    public void Fail(KafkaException failure)
    {
        if (_readers.First?.Value is { } reader)
        {
            Remove(reader).SetException(failure);
        }
        else
        {
            _failure ??= failure;
        }
    }

    /// <summary>Sends all readers away: with the failure, or else with null.</summary>
    public void Close(KafkaException? failure)
    {
        _records.Clear();
        _putBack.Clear();
        _timedOutUntilMs = long.MinValue;
        while (_readers.First?.Value is { } reader)
        {
            Remove(reader);
            _ = failure is null ? reader.TrySetResult(null) : reader.TrySetException(failure.Told(failure.Message));
        }
    }

    private void Serve(long nowMs)
    {
        while (_readers.First?.Value is { } reader && TakeRecords(reader.MaxRecords, nowMs) is { } locks)
        {
            Remove(reader).SetResult(locks);
        }
    }

    private List<RecordLock>? TakeRecords(int max, long nowMs)
    {
        List<RecordLock>? taken = null;
        while ((taken?.Count ?? 0) < max && (_putBack.TryPop(out RecordLock? held) || _records.TryDequeue(out held)))
        {
            if (held.IsOpen && held.ExpiresMs > nowMs)
            {
                held.IsDelivered = true;
                LastReadMs = nowMs;
                LastActiveMs = nowMs;
                held.Partition.Session.Locks.OnHandedOut(held, nowMs);
                (taken ??= new(Math.Min(max, _records.Count + 1))).Add(held);
            }
        }

        return taken;
    }

    private Reader Remove(Reader reader)
    {
        _readers.Remove(reader.Place!);
        _wanted -= reader.Wanted;
        return reader;
    }

    /// <summary>A call that waits for records.</summary>
    /// <param name="wanted">How many records to acquire for it.</param>
    /// <param name="max">How many of them it takes at once.</param>
    internal sealed class Reader(int wanted, int max) : TaskCompletionSource<List<RecordLock>?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Wanted => wanted;

        public int MaxRecords => max;

        public LinkedListNode<Reader>? Place { get; set; }
    }
}
