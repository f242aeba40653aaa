using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Threading;

namespace Barnabas.Memory;

/// <summary>
/// Counts the bytes that a node holds for its clients. Shares are not fixed: an owner may hold a multiple of what stays
/// free in a pool. So a single user gets most of the pool, and there is always room left for the next one.
/// Thread-safe: one short lock, under which no other code is called.
/// </summary>
internal sealed class MemoryBudget(long limit, Threads threads, TimeProvider time)
{
    /// <summary>Work of up to this size has a share of its own, so that it passes the same user's large requests.</summary>
    public const int SmallBytes = 2 << 20;

    /// <summary>A request that has not been read yet waits longer, for as long as the others make progress.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan ShortageInterval = TimeSpan.FromSeconds(2);

    // How many bytes may be held for each byte that stays free.
    private const int OwnerWeight = 3;
    private const int StateUseWeight = 7;

    /// <summary>For all kinds of an owner's new work together. With one share for all, one kind would starve the others.</summary>
    private const int AllWorkWeight = 15;

    /// <summary>Work that cannot wait has usually begun, so new work must leave it room to finish.</summary>
    private const int BegunWorkWeight = 31;

    private const int UseCount = (int)MemoryUse.Heartbeats + 1;
    private const int PoolCount = (int)BudgetPool.Reserve + 1;

    private static readonly Account Empty;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Account> _owners = [];
    private readonly LinkedList<Waiter> _waiting = [];
    private Account _all;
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

    public static BudgetPool PoolOf(MemoryUse use) => use switch
    {
        < MemoryUse.FetchSessions => BudgetPool.Work,
        < MemoryUse.Cluster => BudgetPool.State,
        _ => BudgetPool.Reserve,
    };

    /// <summary>The name of a use or a pool in metrics and messages.</summary>
    public static string NameOf(Enum value) =>
        value is MemoryUse.ZooKeeper ? "zookeeper" : JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    /// <summary>A number of bytes in messages.</summary>
    public static string Size(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:0.###} MiB");

    public long LimitOf(BudgetPool pool) => pool switch
    {
        BudgetPool.Work => limit / 2,
        BudgetPool.State => limit / 16 * 7,
        _ => limit / 16,
    };

    public long UsedOf(BudgetPool pool) => Volatile.Read(ref _all.Pools[(int)pool]);

    /// <summary>The share of an owner that has the pool to itself.</summary>
    public long MaxShare(MemoryUse use) => LimitOf(PoolOf(use)) / (OwnerWeight + 1) * OwnerWeight;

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
            return Fits(owner, use, bytes, leased: 0, canWait: true);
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
        BudgetPool pool = PoolOf(use);
        long held;
        lock (_gate)
        {
            held = AccountOf(owner).Pools[(int)pool];
        }

        string advice = bytes > MaxShare(use) ? "Ask for less at once" : "Try again later";
        return $"The node's memory budget has no room for {Size(bytes)} ({NameOf(use)}): {Size(UsedOf(pool))} of "
            + $"{Size(LimitOf(pool))} are in use, {Size(held)} of them by {owner}. {advice}, or give the node more memory.";
    }

    /// <summary>Who holds how much, largest first.</summary>
    public List<MemoryHolding> Holdings()
    {
        List<MemoryHolding> holdings = [];
        lock (_gate)
        {
            foreach ((string owner, Account account) in _owners)
            {
                for (int use = 0; use < UseCount; use++)
                {
                    if (account.Uses[use] > 0)
                    {
                        holdings.Add(new MemoryHolding(owner, (MemoryUse)use, account.Uses[use]));
                    }
                }
            }
        }

        holdings.Sort(static (a, b) => b.Bytes.CompareTo(a.Bytes));
        return holdings;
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

            if (!isForced && !Fits(lease.Owner, lease.Use, growth, lease.Bytes, canWait: false))
            {
                NoteShortage(lease, growth, isRefused: true);
                _refusals++;
                return false;
            }

            Count(lease, growth);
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
        lock (_gate)
        {
            if (!lease.IsDisposed && Fits(lease.Owner, lease.Use, bytes, lease.Bytes, canWait: true))
            {
                Count(lease, bytes);
                return Task.CompletedTask;
            }

            if (lease.IsDisposed || lease.Bytes + bytes > MaxShare(lease.Use))
            {
                return Task.FromException(Refuse(lease, bytes));
            }

            _waits++;
            NoteShortage(lease, bytes, isRefused: false);
            place = _waiting.AddLast(new Waiter(lease, bytes, new Completion(threads)));
        }

        return WaitAsync(place, cancellation);
    }

    /// <summary>For <see cref="MemoryLease"/>.</summary>
    public void Close(MemoryLease lease)
    {
        lock (_gate)
        {
            lease.IsDisposed = true;
            if (lease.Bytes > 0)
            {
                Count(lease, -lease.Bytes);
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
            Count(lease, -bytes);
            lease.Use = use;
            Count(lease, bytes);
        }
    }

    private static long LargeWorkOf(MemoryLease lease) =>
        lease.Bytes > SmallBytes && PoolOf(lease.Use) == BudgetPool.Work ? lease.Bytes : 0;

    private async Task WaitAsync(LinkedListNode<Waiter> place, CancellationToken cancellation)
    {
        (MemoryLease lease, long bytes, Completion granted) = place.Value;

        // Such a request holds nothing that others could wait for, and its connection limits the time.
        bool isUnread = lease is { Bytes: 0, Use: MemoryUse.Requests or MemoryUse.Fetches or MemoryUse.Http };
        while (true)
        {
            long progress = Volatile.Read(ref _progress);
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
        if (PoolOf(lease.Use) != BudgetPool.Work || lease.Bytes + bytes > MaxShare(lease.Use))
        {
            return;
        }

        if (isRefused)
        {
            _lastRefusedWork = time.GetTimestamp();
        }

        // Memory that other work gave up would not help a read that waits for this limit.
        if (lease.Use == MemoryUse.RemoteReads && !LeavesRoomBesideRemoteReads(AccountOf(lease.Owner), bytes))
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

    private bool Fits(string owner, MemoryUse use, long bytes, long leased, bool canWait)
    {
        if (bytes <= 0)
        {
            return true;
        }

        BudgetPool pool = PoolOf(use);
        long free = LimitOf(pool) - (pool == BudgetPool.State ? CountedState() : _all.Pools[(int)pool]) - bytes;
        if (free < 0)
        {
            return false;
        }

        ref readonly Account account = ref AccountOf(owner);
        long held = account.Pools[(int)pool] + bytes;
        if (pool == BudgetPool.State)
        {
            // State may stay for good, so no kind of it may displace the others either.
            // Clients can do without fetch sessions, which therefore leave room for the same owner's groups.
            int weight = use == MemoryUse.FetchSessions ? 1 : OwnerWeight;
            return held / weight <= free && (_all.Uses[(int)use] + bytes) / StateUseWeight <= free;
        }

        if (use == MemoryUse.SendBuffers)
        {
            // They only make sending faster, so they leave a whole share free.
            return (_all.Uses[(int)use] + bytes) * OwnerWeight <= free;
        }

        if (use == MemoryUse.Fetches && leased == 0)
        {
            // Long polls stay for a while, and must leave room for the records that they wait for.
            return HasShareFor(account.Uses[(int)use] + bytes);
        }

        if (use == MemoryUse.RemoteReads && !LeavesRoomBesideRemoteReads(account, bytes))
        {
            return false;
        }

        if (leased + bytes <= SmallBytes)
        {
            long otherKinds = pool == BudgetPool.Work
                ? account.LargeWork + account.Uses[(int)MemoryUse.Fetches] + account.Uses[(int)MemoryUse.RemoteReads]
                : 0;
            return canWait ? HasShareFor(held - otherKinds) : held / BegunWorkWeight <= free;
        }

        bool isOnlyLarge = pool == BudgetPool.Work && account.LargeWork == (leased > SmallBytes ? leased : 0);
        return leased + bytes <= MaxShare(use) && held / (isOnlyLarge ? AllWorkWeight : OwnerWeight) <= free;

        bool HasShareFor(long ofKind) => ofKind / OwnerWeight <= free && held / AllWorkWeight <= free;
    }

    /// <summary>
    /// Copies of remote records wait for the store and for their consumers, and must leave room for producers and for
    /// downloads. So the owners share a part of the pool. Each may always ask for one copy, and for one large one.
    /// </summary>
    private bool LeavesRoomBesideRemoteReads(in Account account, long bytes)
    {
        const int Use = (int)MemoryUse.RemoteReads;
        long free = (MaxShare(MemoryUse.RemoteReads) / 2) - _all.Uses[Use] - bytes;
        return account.Uses[Use] == 0
            || (bytes > SmallBytes && account.LargeWork == 0)
            || (account.Uses[Use] + bytes) / OwnerWeight <= free;
    }

    /// <summary>Stored state may be far above its limit, and must not keep the other kinds from growing at all.</summary>
    private long CountedState()
    {
        long maxOfUse = LimitOf(BudgetPool.State) / (StateUseWeight + 1) * StateUseWeight;
        long counted = 0;
        for (var use = MemoryUse.FetchSessions; use < MemoryUse.Cluster; use++)
        {
            counted += Math.Min(_all.Uses[(int)use], maxOfUse);
        }

        return counted;
    }

    private ref readonly Account AccountOf(string owner)
    {
        ref Account account = ref CollectionsMarshal.GetValueRefOrNullRef(_owners, owner);
        return ref Unsafe.IsNullRef(ref account) ? ref Empty : ref account;
    }

    private void Count(MemoryLease lease, long bytes)
    {
        _all.Add(lease.Use, bytes);
        ref Account account = ref CollectionsMarshal.GetValueRefOrAddDefault(_owners, lease.Owner, out _);
        account.Add(lease.Use, bytes);
        account.LargeWork -= LargeWorkOf(lease);
        lease.Bytes += bytes;
        account.LargeWork += LargeWorkOf(lease);
        if (account.Total == 0)
        {
            _owners.Remove(lease.Owner);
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
            if (!lease.IsDisposed && Fits(lease.Owner, lease.Use, bytes, lease.Bytes, canWait: true))
            {
                Count(lease, bytes);
                _waiting.Remove(place);
                NoteProgress();
                granted.Complete();
            }
        }
    }

    private sealed record Waiter(MemoryLease Lease, long Bytes, Completion Granted);

    /// <summary>A struct, so that an owner that comes and goes with each request allocates nothing.</summary>
    private struct Account
    {
        public ByUse Uses;
        public ByPool Pools;
        public long Total;

        /// <summary>The bytes of the leases in the work pool above <see cref="SmallBytes"/>.</summary>
        public long LargeWork;

        public void Add(MemoryUse use, long bytes)
        {
            Uses[(int)use] += bytes;
            Pools[(int)PoolOf(use)] += bytes;
            Total += bytes;
        }
    }

    [InlineArray(UseCount)]
    private struct ByUse
    {
        private long _first;
    }

    [InlineArray(PoolCount)]
    private struct ByPool
    {
        private long _first;
    }
}
