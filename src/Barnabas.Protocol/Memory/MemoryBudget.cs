using System.Text.Json;
using Barnabas.Threading;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Memory;

/// <summary>
/// Counts the bytes that a node holds for its clients. What does not fit into its <see cref="MemoryShares"/> waits or is refused.
/// Thread-safe: one short lock, under which no other code is called.
/// </summary>
internal sealed class MemoryBudget(long limit, Threads threads, TimeProvider time)
{
    /// <summary>A request that has not been read yet waits longer, for as long as the others make progress.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan ShortageInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly MemoryShares _shares = new(limit);
    private readonly LinkedList<Waiter> _waiting = [];
    private long _waits;
    private long _refusals;
    private long _progress;
    private long _lastShortage;
    private long? _lastRefusedWork;
    private long? _lastRemoteShortage;
    private volatile bool _isShort;
    private ITimer? _shortageTimer;

    /// <summary>
    /// Raised at every <see cref="ShortageInterval"/> while <see cref="IsShort"/>, so that servers take memory back from
    /// stalled peers. Handlers must not throw.
    /// </summary>
    public event Action? Shortage;

    /// <summary>
    /// Raised instead while only remote reads are at their limit. It concerns only the peers that hold remote records.
    /// </summary>
    public event Action? RemoteShortage;

    /// <summary>The limit of the heap, which the runtime derives from the container's or the machine's memory.</summary>
    public static long HeapOfProcess => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public long Limit => limit;

    /// <summary>Whether work has recently waited or been refused because of other work.</summary>
    public bool IsShort => _isShort;

    /// <summary>
    /// Held for work on a whole batch for which the pools have no room. Such batches take turns in the other half of the
    /// heap. Its holder waits neither for the budget nor for a disk.
    /// </summary>
    public Lock LargeBatchTurn { get; } = new();

    /// <summary>How many reservations have had to wait.</summary>
    public long Waits => Volatile.Read(ref _waits);

    /// <summary>How many reservations were refused.</summary>
    public long Refusals => Volatile.Read(ref _refusals);

    /// <summary>The other half of the heap is for partitions, metadata, idle buffers and garbage.</summary>
    public static MemoryBudget OfHeap(long heapBytes, Threads threads, TimeProvider time) => new(heapBytes / 2, threads, time);

    /// <summary>The stand-in for code that runs outside a node.</summary>
    public static MemoryBudget Unlimited() => new(1L << 50, Threads.System, TimeProvider.System);

    /// <summary>The name of a use or a pool in metrics and messages.</summary>
    public static string NameOf(Enum value) =>
        value is MemoryUse.ZooKeeper ? "zookeeper" : JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    public long LimitOf(BudgetPool pool) => _shares.LimitOf(pool);

    public long UsedOf(BudgetPool pool) => _shares.UsedOf(pool);

    /// <summary>Whether more than half of a pool is in use.</summary>
    public bool IsCrowded(BudgetPool pool) => UsedOf(pool) > LimitOf(pool) / 2;

    /// <inheritdoc cref="MemoryShares.MaxShare"/>
    public long MaxShare(MemoryUse use) => _shares.MaxShare(use);

    /// <summary>Returns an empty lease.</summary>
    public MemoryLease Open(string owner, MemoryUse use) => new(this, owner, use);

    /// <summary>Returns null if there is no room.</summary>
    public MemoryLease? TryReserve(string owner, MemoryUse use, long bytes)
    {
        MemoryLease lease = Open(owner, use);
        return lease.TryGrow(bytes) ? lease : null;
    }

    /// <inheritdoc cref="MemoryLease.GrowAsync"/>
    public async ValueTask<MemoryLease> ReserveAsync(string owner, MemoryUse use, long bytes, CancellationToken cancellation)
    {
        MemoryLease lease = Open(owner, use);
        await lease.GrowAsync(bytes, cancellation).ConfigureAwait(false);
        return lease;
    }

    /// <summary>Whether a reservation would succeed now.</summary>
    public bool HasRoom(string owner, MemoryUse use, long bytes)
    {
        lock (_gate)
        {
            return _shares.Fits(owner, use, bytes, leased: 0, canWait: true);
        }
    }

    /// <summary>Work that holds memory has advanced, so the requests behind it go on waiting.</summary>
    public void NoteProgress() => Interlocked.Increment(ref _progress);

    /// <summary>How much stalled peers have to give up: what others wait for, or all if work that cannot wait was refused.</summary>
    public long WantedBytes()
    {
        lock (_gate)
        {
            bool wasRefused = _lastRefusedWork is { } last && time.GetElapsedTime(last) < MaxWait;
            return wasRefused ? long.MaxValue : _waiting.Sum(static waiter => waiter.Bytes);
        }
    }

    /// <summary>The error message for a reservation that was refused.</summary>
    public string Refusal(string owner, MemoryUse use, long bytes)
    {
        BudgetPool pool = MemoryShares.PoolOf(use);
        long held;
        lock (_gate)
        {
            held = _shares.HeldBy(owner, pool);
        }

        string advice = bytes > MaxShare(use) ? "Ask for less at once" : "Try again later";
        return $"The node's memory budget has no room for {Size(bytes)} ({NameOf(use)}): {Size(UsedOf(pool))} of "
            + $"{Size(_shares.LimitFor(use))} are in use, {Size(held)} of them by {owner}. {advice}, or give the node more memory.";
    }

    /// <summary>Who holds how much, largest first.</summary>
    public List<MemoryHolding> Holdings()
    {
        lock (_gate)
        {
            return _shares.Holdings();
        }
    }

    /// <summary>For <see cref="MemoryLease"/>.</summary>
    public bool Change(MemoryLease lease, long bytes, bool isTotal, bool isForced)
    {
        lock (_gate)
        {
            long growth = Math.Max(isTotal ? bytes - lease.Bytes : bytes, -lease.Bytes);
            if (growth == 0 || lease.IsDisposed)
            {
                return growth == 0;
            }

            if (!isForced && !_shares.Fits(lease.Owner, lease.Use, growth, lease.Bytes, canWait: false))
            {
                NoteShortage(lease, growth, isRefused: true);
                _refusals++;
                return false;
            }

            _shares.Count(lease, growth);
            if (growth < 0)
            {
                GrantWaiting();
            }

            return true;
        }
    }

    /// <summary>For <see cref="MemoryLease"/>.</summary>
    public Task GrowAsync(MemoryLease lease, long bytes, CancellationToken cancellation)
    {
        LinkedListNode<Waiter> place;
        long progress;
        lock (_gate)
        {
            if (!lease.IsDisposed && _shares.Fits(lease.Owner, lease.Use, bytes, lease.Bytes, canWait: true))
            {
                _shares.Count(lease, bytes);
                return Task.CompletedTask;
            }

            if (lease.IsDisposed || lease.Bytes + bytes > MaxShare(lease.Use))
            {
                return Task.FromException(Refuse(lease, bytes));
            }

            _waits++;
            NoteShortage(lease, bytes, isRefused: false);
            place = _waiting.AddLast(new Waiter(lease, bytes, new Completion(threads)));
            progress = Volatile.Read(ref _progress);
        }

        return WaitAsync(place, progress, cancellation);
    }

    /// <summary>For <see cref="MemoryLease"/>.</summary>
    public void Close(MemoryLease lease)
    {
        lock (_gate)
        {
            lease.IsDisposed = true;
            if (lease.Bytes > 0)
            {
                _shares.Count(lease, -lease.Bytes);
                GrantWaiting();
            }
        }
    }

    /// <summary>Counts a lease under another use of the same pool.</summary>
    public void Relabel(MemoryLease lease, MemoryUse use)
    {
        lock (_gate)
        {
            long bytes = lease.Bytes;
            _shares.Count(lease, -bytes);
            lease.Use = use;
            _shares.Count(lease, bytes);
        }
    }

    /// <summary>The progress is read along with each note of the shortage, because peers are checked only for a while after that.</summary>
    private async Task WaitAsync(LinkedListNode<Waiter> place, long progress, CancellationToken cancellation)
    {
        (MemoryLease lease, long bytes, Completion granted) = place.Value;

        // Such a request holds next to nothing that others could wait for, and its connection limits the time.
        bool isUnread = lease is { Bytes: 0, Use: MemoryUse.Requests or MemoryUse.Fetches or MemoryUse.Http }
            or { Use: MemoryUse.ZooKeeper };
        while (true)
        {
            await granted.Task.WaitAsync(MaxWait, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
            {
                // The list decides, because the grant may have come together with the timeout.
                if (place.List is null)
                {
                    return;
                }

                if (!isUnread || progress == _progress || cancellation.IsCancellationRequested)
                {
                    _waiting.Remove(place);
                    cancellation.ThrowIfCancellationRequested();
                    throw Refuse(lease, bytes);
                }

                NoteShortage(lease, bytes, isRefused: false);
                progress = Volatile.Read(ref _progress);
            }
        }
    }

    private MemoryLimitException Refuse(MemoryLease lease, long bytes)
    {
        _refusals++;
        return new MemoryLimitException(Refusal(lease.Owner, lease.Use, bytes));
    }

    private void NoteShortage(MemoryLease lease, long bytes, bool isRefused)
    {
        if (MemoryShares.PoolOf(lease.Use) != BudgetPool.Work || lease.Bytes + bytes > MaxShare(lease.Use))
        {
            return;
        }

        if (isRefused)
        {
            _lastRefusedWork = time.GetTimestamp();
        }

        // Memory that other work gave up would not help a read that waits for this limit.
        if (lease.Use == MemoryUse.RemoteReads && !_shares.LeavesRoomBesideRemoteReads(lease.Owner, bytes))
        {
            _lastRemoteShortage = time.GetTimestamp();
        }
        else
        {
            _lastShortage = time.GetTimestamp();
            _isShort = true;
        }

        _shortageTimer ??= time.CreateTimer(_ => OnShortageTimer(), null, ShortageInterval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The timer is set anew each time, so that a late call is never followed by another one at once.</summary>
    private void OnShortageTimer()
    {
        (_isShort ? Shortage : RemoteShortage)?.Invoke();
        lock (_gate)
        {
            _isShort = _isShort && time.GetElapsedTime(_lastShortage) < MaxWait;
            if (_isShort || (_lastRemoteShortage is { } last && time.GetElapsedTime(last) < MaxWait))
            {
                _shortageTimer!.Change(ShortageInterval, Timeout.InfiniteTimeSpan);
                return;
            }

            _shortageTimer!.Dispose();
            _shortageTimer = null;
        }
    }

    /// <summary>Grants in the order of arrival, but a reservation that does not fit holds up no other.</summary>
    private void GrantWaiting()
    {
        LinkedListNode<Waiter>? next = _waiting.First;
        while (next is { } place)
        {
            next = place.Next;
            (MemoryLease lease, long bytes, Completion granted) = place.Value;
            if (!lease.IsDisposed && _shares.Fits(lease.Owner, lease.Use, bytes, lease.Bytes, canWait: true))
            {
                _shares.Count(lease, bytes);
                _waiting.Remove(place);
                NoteProgress();
                granted.Complete();
            }
        }
    }

    private sealed record Waiter(MemoryLease Lease, long Bytes, Completion Granted);
}
