namespace Barnabas.Client.Hosting.Consuming.Scheduling;

/// <summary>
/// Decides which records may be handled at the same time, and how far each partition may be committed. Records of a partition that share an order key start
/// one after the other; otherwise the oldest record starts first, so that gaps close early. Pure: no clock, no threads, no I/O.
/// </summary>
/// <param name="concurrency">The most records that run at a time.</param>
/// <param name="window">A partition is full with this many records, counted from its first unfinished one. That bounds the duplicates after a crash.</param>
/// <param name="maxBytes">All partitions are full when the unfinished records have this size.</param>
internal sealed class RecordSchedule<T>(int concurrency, int window, long maxBytes)
    where T : class
{
    private readonly Dictionary<TopicPartition, Partition> _partitions = [];
    private readonly PriorityQueue<Entry, long> _ready = new();

    /// <summary>The running records that have an origin, each with the records of other partitions that wait for it.</summary>
    private readonly Dictionary<Entry, List<Entry>?> _locks = new(OriginComparer.Instance);
    private long _added;

    public int Running { get; private set; }

    /// <summary>The size of the unfinished records.</summary>
    public long Bytes { get; private set; }

    /// <summary>The first unfinished record of each partition.</summary>
    public IEnumerable<T> Heads => _partitions.Keys.Select(FirstUnfinished).OfType<T>();

    /// <summary>The partitions with a record that has not started, or without room for more, and how many each has finished.</summary>
    public IEnumerable<(TopicPartition Partition, long Finished)> Waiting =>
        from pair in _partitions
        let state = pair.Value
        where IsFull(state) || state.Window.Where(static entry => entry.Item is not null).Skip(state.Running).Any()
        select (pair.Key, state.Finished);

    /// <summary>Adds a record after the others of its partition. Whether there is room is the caller's concern.</summary>
    /// <param name="partition">The record's partition.</param>
    /// <param name="orderKey">Null if the record may run in any order.</param>
    /// <param name="size">The record's size in bytes.</param>
    /// <param name="item">The record.</param>
    /// <param name="origin">Records with the same origin and order key never run together, whatever their partitions.</param>
    public void Add(TopicPartition partition, byte[]? orderKey, int size, T item, TopicPartition? origin = null)
    {
        if (!_partitions.TryGetValue(partition, out Partition? state))
        {
            _partitions[partition] = state = new();
        }

        var entry = new Entry(state, _added++, size) { Item = item, OrderKey = orderKey, Origin = origin };
        state.Window.Enqueue(entry);
        Bytes += size;
        if (orderKey is not null && state.LastOfKey.TryGetValue(orderKey, out Entry? before))
        {
            before.NextOfKey = entry;
        }
        else
        {
            _ready.Enqueue(entry, entry.Sequence);
        }

        if (orderKey is not null)
        {
            state.LastOfKey[orderKey] = entry;
        }
    }

    /// <summary>Starts the oldest record that may run; null if there is none. The caller must finish, suspend or abandon it.</summary>
    public Entry? Start()
    {
        while (Running < concurrency && _ready.TryDequeue(out Entry? entry, out _))
        {
            Partition state = entry.Owner;
            if (entry.Sequence <= state.LastAllowed && TryLock(entry))
            {
                Running++;
                state.Running++;
                state.LastStarted = Math.Max(state.LastStarted, entry.Sequence);
                return entry;
            }
        }

        return null;
    }

    /// <summary>Returns true if the record's partition was full and has room now.</summary>
    public bool Finish(Entry entry)
    {
        Partition state = entry.Owner;
        bool wasFull = IsFull(state);
        Unlock(entry);
        Running--;
        state.Running--;
        state.Finished++;
        Bytes -= entry.Size;
        if (entry.NextOfKey is { } next)
        {
            _ready.Enqueue(next, next.Sequence);
        }
        else if (entry.OrderKey is not null)
        {
            state.LastOfKey.Remove(entry.OrderKey);
        }

        (entry.Item, entry.OrderKey, entry.NextOfKey) = (null, null, null);
        while (state.Window.TryPeek(out Entry? first) && first.Item is null)
        {
            state.Window.Dequeue();
        }

        return wasFull && !IsFull(state);
    }

    /// <summary>A started record's handler has returned, so records with its origin and order key may run.</summary>
    public void Unlock(Entry entry)
    {
        if (entry.NeedsLock && _locks.Remove(entry, out List<Entry>? waiting))
        {
            waiting?.ForEach(next => _ready.Enqueue(next, next.Sequence));
        }
    }

    /// <summary>Frees the place of a started record for another one. It keeps its order key, and its partition is not idle.</summary>
    public void Suspend() => Running--;

    /// <summary>Lets a suspended record start again.</summary>
    public void Resume(Entry entry)
    {
        entry.Owner.Running--;
        _ready.Enqueue(entry, entry.Sequence);
    }

    /// <summary>Leaves a started record unfinished. Nothing after it can be committed, so its partition starts no more records.</summary>
    public void Abandon(Entry entry)
    {
        Unlock(entry);
        Running--;
        entry.Owner.Running--;
        entry.Owner.LastAllowed = -1;
    }

    /// <summary>From now on the partition starts only records that are older than one that has started. Once they finish, there are no gaps.</summary>
    public void Drain(TopicPartition partition)
    {
        if (_partitions.TryGetValue(partition, out Partition? state))
        {
            state.LastAllowed = Math.Min(state.LastAllowed, state.LastStarted);
        }
    }

    /// <summary>From now on the partition starts no records.</summary>
    public void Halt(TopicPartition partition)
    {
        if (_partitions.TryGetValue(partition, out Partition? state))
        {
            state.LastAllowed = -1;
        }
    }

    /// <summary>Whether no record of the partition runs, or may still start.</summary>
    public bool IsIdle(TopicPartition partition) => !_partitions.TryGetValue(partition, out Partition? state)
        || (state.Running == 0 && !(state.Window.TryPeek(out Entry? first) && first.Sequence <= state.LastAllowed));

    public bool IsFull(TopicPartition partition) => IsFull(_partitions.GetValueOrDefault(partition));

    /// <summary>The record that a commit must not pass; null if all records of the partition are finished.</summary>
    public T? FirstUnfinished(TopicPartition partition) =>
        _partitions.TryGetValue(partition, out Partition? state) && state.Window.TryPeek(out Entry? first) ? first.Item : null;

    public IEnumerable<T> Unfinished(TopicPartition partition) =>
        _partitions.TryGetValue(partition, out Partition? state) ? state.Window.Select(static entry => entry.Item).OfType<T>() : [];

    /// <summary>Drops the records of partitions that are idle.</summary>
    public void Forget(IEnumerable<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            if (_partitions.Remove(partition, out Partition? state))
            {
                state.LastAllowed = -1;
                Bytes -= state.Window.Sum(static entry => entry.Item is null ? 0L : entry.Size);
            }
        }

        (Entry, long)[] kept = [.. _ready.UnorderedItems.Where(static ready => ready.Priority <= ready.Element.Owner.LastAllowed)];
        _ready.Clear();
        _ready.EnqueueRange(kept);
    }

    private bool TryLock(Entry entry)
    {
        if (!entry.NeedsLock || _locks.TryAdd(entry, null))
        {
            return true;
        }

        (_locks[entry] ??= []).Add(entry);
        return false;
    }

    private bool IsFull(Partition? state) => Bytes >= maxBytes || state?.Window.Count >= window;

    /// <summary>A record in the schedule. Only the schedule changes it.</summary>
    internal sealed class Entry(Partition owner, long sequence, int size)
    {
        public Partition Owner => owner;

        public long Sequence => sequence;

        public int Size => size;

        /// <summary>Null once the record is finished, so that it takes no memory while it waits behind a gap.</summary>
        public T? Item { get; set; }

        public byte[]? OrderKey { get; set; }

        public Entry? NextOfKey { get; set; }

        public TopicPartition? Origin { get; init; }

        public bool NeedsLock => Origin is not null && OrderKey is not null;
    }

    internal sealed class Partition
    {
        /// <summary>The first unfinished record and all later ones.</summary>
        public Queue<Entry> Window { get; } = [];

        /// <summary>The newest unfinished record of each order key.</summary>
        public Dictionary<byte[], Entry> LastOfKey { get; } = new(KeyComparer.Instance);

        /// <summary>Includes the suspended records.</summary>
        public int Running { get; set; }

        public long Finished { get; set; }

        public long LastStarted { get; set; } = -1;

        /// <summary>Records with a higher sequence number do not start. It never rises.</summary>
        public long LastAllowed { get; set; } = long.MaxValue;
    }

    private sealed class OriginComparer : IEqualityComparer<Entry>
    {
        public static OriginComparer Instance { get; } = new();

        public bool Equals(Entry? x, Entry? y) => x!.Origin == y!.Origin && KeyComparer.Instance.Equals(x.OrderKey, y.OrderKey);

        public int GetHashCode(Entry obj) => HashCode.Combine(obj.Origin, KeyComparer.Instance.GetHashCode(obj.OrderKey!));
    }

    private sealed class KeyComparer : IEqualityComparer<byte[]>
    {
        public static KeyComparer Instance { get; } = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(byte[] obj)
        {
            var hash = default(HashCode);
            hash.AddBytes(obj);
            return hash.ToHashCode();
        }
    }
}
