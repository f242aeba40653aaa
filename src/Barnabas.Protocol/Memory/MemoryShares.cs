using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Barnabas.Memory;

/// <summary>
/// Who holds how much of a <see cref="MemoryBudget"/>, and whether more fits. Shares are not fixed: an owner may hold a
/// multiple of what stays free in a pool. So a single user gets most of the pool, and there is always room left for the
/// next one. Guarded by the budget's lock, except for limits and totals.
/// </summary>
internal sealed class MemoryShares(long limit)
{
    /// <summary>Work of up to this size has a share of its own, so that it passes the same user's large requests.</summary>
    private const int SmallBytes = 2 << 20;

    /// <summary>How many bytes of one kind an owner may hold for each byte that stays free.</summary>
    private const int OwnerWeight = 3;

    /// <summary>The same for whatever may take nearly all of a pool.</summary>
    private const int PoolWeight = 15;

    /// <summary>Work that cannot wait has usually begun, so new work must leave it room to finish.</summary>
    private const int BegunWorkWeight = 31;

    private const int UseCount = (int)MemoryUse.Heartbeats + 1;
    private const int PoolCount = (int)BudgetPool.Reserve + 1;

    private static readonly Account Empty;

    private readonly Dictionary<string, Account> _owners = [];
    private Account _all;

    public static BudgetPool PoolOf(MemoryUse use) => use switch
    {
        < MemoryUse.FetchSessions => BudgetPool.Work,
        < MemoryUse.Cluster => BudgetPool.State,
        _ => BudgetPool.Reserve,
    };

    public long LimitOf(BudgetPool pool) => pool switch
    {
        BudgetPool.Work => limit / 2,
        BudgetPool.State => limit / 16 * 7,
        _ => limit / 16,
    };

    public long UsedOf(BudgetPool pool) => Volatile.Read(ref _all.Pools[(int)pool]);

    public long HeldBy(string owner, BudgetPool pool) => AccountOf(owner).Pools[(int)pool];

    /// <summary>
    /// How far a use may fill its pool now. Stored state cannot be evicted, so it may grow to 5/8 of the heap. Work lends
    /// a third of the excess, and the rest comes from outside the budget.
    /// </summary>
    public long LimitFor(MemoryUse use)
    {
        BudgetPool pool = PoolOf(use);
        if (pool != BudgetPool.Work)
        {
            return IsStored(use) ? limit / 4 * 5 : LimitOf(pool);
        }

        long excess = UsedOf(BudgetPool.State) - LimitOf(BudgetPool.State);
        return LimitOf(pool) - Math.Clamp(excess / 3, 0, LimitOf(pool) / 2);
    }

    /// <summary>The share of an owner that has the pool to itself.</summary>
    public long MaxShare(MemoryUse use) => IsStored(use)
        ? LimitFor(use) / (PoolWeight + 1) * PoolWeight
        : LimitOf(PoolOf(use)) / (OwnerWeight + 1) * OwnerWeight;

    public List<MemoryHolding> Holdings()
    {
        List<MemoryHolding> holdings = [];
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

        holdings.Sort(static (a, b) => b.Bytes.CompareTo(a.Bytes));
        return holdings;
    }

    public void Count(MemoryLease lease, long bytes)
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

    /// <summary>Whether a lease that has <paramref name="leased"/> bytes may grow.</summary>
    public bool Fits(string owner, MemoryUse use, long bytes, long leased, bool canWait)
    {
        if (bytes <= 0)
        {
            return true;
        }

        if (PoolOf(use) != BudgetPool.State)
        {
            return FitsWork(owner, use, bytes, leased, canWait);
        }

        return IsStored(use) ? FitsStored(AccountOf(owner), use, bytes) : FitsOtherState(AccountOf(owner), use, bytes);
    }

    /// <summary>
    /// Copies of remote records wait for the store and for their consumers, and must leave room for producers and for
    /// downloads. So the owners share a part of the pool. Each may always ask for one copy, and for one large one.
    /// </summary>
    public bool LeavesRoomBesideRemoteReads(string owner, long bytes)
    {
        const int Use = (int)MemoryUse.RemoteReads;
        ref readonly Account account = ref AccountOf(owner);
        long free = (MaxShare(MemoryUse.RemoteReads) / 2) - _all.Uses[Use] - bytes;
        return account.Uses[Use] == 0
            || (bytes > SmallBytes && account.LargeWork == 0)
            || (account.Uses[Use] + bytes) / OwnerWeight <= free;
    }

    private static bool IsStored(MemoryUse use) => use is MemoryUse.Groups or MemoryUse.Transactions or MemoryUse.Watches;

    private static long LargeWorkOf(MemoryLease lease) =>
        lease.Bytes > SmallBytes && PoolOf(lease.Use) == BudgetPool.Work ? lease.Bytes : 0;

    private bool FitsStored(in Account account, MemoryUse use, long bytes)
    {
        // Another kind may have been loaded far above its limit, and must not keep this one from growing at all.
        long ofKind = _all.Uses[(int)use];
        long free = LimitFor(use) - Math.Min(UsedOf(BudgetPool.State) - ofKind, MaxShare(use)) - ofKind - bytes;
        return (account.Uses[(int)use] + bytes) / PoolWeight <= free;
    }

    private bool FitsOtherState(in Account account, MemoryUse use, long bytes)
    {
        // However much is stored, sessions and caches keep half of the pool.
        long borrowed = Math.Max(_all.Stored - (LimitFor(use) / 2), 0);
        long free = LimitFor(use) + borrowed - UsedOf(BudgetPool.State) - bytes;
        long held = account.Pools[(int)BudgetPool.State] - account.Stored + bytes;

        // Clients can do without fetch sessions, which therefore leave room for the same owner's share sessions.
        int weight = use == MemoryUse.FetchSessions ? 1 : OwnerWeight;
        return held / weight <= free && (_all.Uses[(int)use] + bytes) / PoolWeight <= free;
    }

    private bool FitsWork(string owner, MemoryUse use, long bytes, long leased, bool canWait)
    {
        BudgetPool pool = PoolOf(use);
        long free = LimitFor(use) - UsedOf(pool) - bytes;
        if (free < 0)
        {
            return false;
        }

        ref readonly Account account = ref AccountOf(owner);
        long held = account.Pools[(int)pool] + bytes;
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

        if (use == MemoryUse.Http && canWait && account.Uses[(int)use] * OwnerWeight > free)
        {
            // A body waits here, because its call takes more memory than that and cannot wait.
            return false;
        }

        if (use == MemoryUse.RemoteReads && !LeavesRoomBesideRemoteReads(owner, bytes))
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
        return leased + bytes <= MaxShare(use) && held / (isOnlyLarge ? PoolWeight : OwnerWeight) <= free;

        bool HasShareFor(long ofKind) => ofKind / OwnerWeight <= free && held / PoolWeight <= free;
    }

    private ref readonly Account AccountOf(string owner)
    {
        ref Account account = ref CollectionsMarshal.GetValueRefOrNullRef(_owners, owner);
        return ref Unsafe.IsNullRef(ref account) ? ref Empty : ref account;
    }

    /// <summary>A struct, so that an owner that comes and goes with each request allocates nothing.</summary>
    private struct Account
    {
        public ByUse Uses;
        public ByPool Pools;
        public long Total;
        public long Stored;

        /// <summary>The bytes of the leases in the work pool above <see cref="SmallBytes"/>.</summary>
        public long LargeWork;

        public void Add(MemoryUse use, long bytes)
        {
            Uses[(int)use] += bytes;
            Pools[(int)PoolOf(use)] += bytes;
            Total += bytes;
            Stored += IsStored(use) ? bytes : 0;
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
