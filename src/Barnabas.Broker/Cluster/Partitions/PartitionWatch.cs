namespace Barnabas.Broker.Partitions;

/// <summary>One partition of a <see cref="FetchWatch"/>. It is either due, so that the next fetch reads it, or quiet. Thread-safe.</summary>
internal sealed class PartitionWatch(FetchWatch owner, FetchedPartition asked) : IStandingFetch
{
    private PartitionWatchers? _watchers;
    private volatile bool _isClosed;

    public FetchWatch Owner { get; } = owner;

    public FetchedPartition Asked { get; } = asked;

    /// <summary>Due partitions are read in this order. Guarded by the owner's lock.</summary>
    public long Order { get; set; }

    /// <summary>Guarded by the owner's lock.</summary>
    public bool IsDue { get; set; }

    /// <summary>The owner's count of changes at the last change of this partition. Guarded by the owner's lock.</summary>
    public long ChangedAt { get; set; }

    /// <summary>The time of the last fetch before the partition became due. Guarded by the owner's lock.</summary>
    public long QuietUntilMs { get; set; } = Follower.Never;

    /// <summary>Its position among the partition's watchers. Guarded by their lock.</summary>
    public int Index { get; set; }

    public bool IsClosed => _isClosed;

    public long RepeatedAtMs => Owner.LastQuietFetchOf(this);

    /// <summary>Subscribes to a partition. Call it before each read, so that no change falls between the read and the subscription.</summary>
    public void Subscribe(PartitionWatchers watchers)
    {
        var current = Volatile.Read(ref _watchers);
        if (current == watchers)
        {
            return;
        }

        current?.Remove(this);
        if (!watchers.TryAdd(this))
        {
            MakeDue();
        }
        else if (_isClosed)
        {
            watchers.Remove(this);
        }
    }

    public void MakeDue() => Owner.MakeDue(this);

    /// <summary>Ends the subscription for good.</summary>
    public void Close()
    {
        _isClosed = true;

        // Either this thread sees a subscription that is being made, or the other one sees the flag.
        Interlocked.MemoryBarrier();
        Volatile.Read(ref _watchers)?.Remove(this);
    }

    /// <summary>Changes whose watcher this is, if it still belongs to <paramref name="from"/>. Called under the lock of the watchers.</summary>
    public bool TryMove(PartitionWatchers? from, PartitionWatchers? to) => Interlocked.CompareExchange(ref _watchers, to, from) == from;
}
