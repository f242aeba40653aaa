using Barnabas.Network.Frames;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Throttles the searches of a node, to leave the disks and processors to producers and consumers. Each user pays for
/// their own work in full, and others wait for only a bounded part of it. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="isThrottled">False in a process that has no broker to protect.</param>
internal sealed class ReadBudget(TimeProvider time, bool isThrottled = true)
{
    private const double BytesPerSecond = 16 << 20;
    private const int MaxSearchesAtOnce = 4, MaxSearchesOfUser = 2;

    /// <summary>A tenth of the machine, and at most one core.</summary>
    public static readonly double Cores = Math.Min(Environment.ProcessorCount / 10.0, 1);

    /// <summary>
    /// How much unused budget is saved up, to make up for late wake-ups. More would let searches run in bursts, which would slow producers down.
    /// </summary>
    private static readonly TimeSpan Credit = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan MaxInheritedDebt = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _turns = new(MaxSearchesAtOnce);
    private readonly Dictionary<string, Account> _accounts = [];
    private readonly long _began = time.GetTimestamp();
    private TimeSpan _paidUntil = -Credit;

    /// <summary>For records that are read from a <see cref="LocalLog"/>.</summary>
    public FramePool Buffers { get; } = new(maxIdleBytes: 2 << 20);

    /// <summary>A monotonic clock.</summary>
    public TimeSpan Now => time.GetElapsedTime(_began);

    public bool IsThrottled => isThrottled;

    /// <summary>
    /// Queues a search behind its user's debt, and runs it on a dedicated thread, because it blocks on the disk and on its budget.
    /// </summary>
    public async Task<T> RunAsync<T>(string user, Func<T> search, CancellationToken cancellation)
    {
        var account = Enter(user);
        try
        {
            return await InTurnAsync(account.Turns, SettleAndRunAsync, cancellation);
        }
        finally
        {
            Leave(account);
        }

        async Task<T> SettleAndRunAsync()
        {
            await Task.Delay(DebtOf(account), time, cancellation);
            return await InTurnAsync(_turns, Start, cancellation);
        }

        Task<T> Start() => Task.Factory.StartNew(search, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Charges a running search for the bytes that it read and its processor time. Returns how long it must wait.</summary>
    public TimeSpan Charge(string user, long bytes, TimeSpan work)
    {
        if (!isThrottled)
        {
            return TimeSpan.Zero;
        }

        var cost = Max(TimeSpan.FromSeconds(bytes / BytesPerSecond), work / Cores);
        lock (_gate)
        {
            var now = Now;
            var account = _accounts[user];
            account.PaidUntil = Max(account.PaidUntil, now - Credit) + cost;
            var shared = Max(_paidUntil, now - Credit) + cost;
            _paidUntil = shared < now + MaxInheritedDebt ? shared : now + MaxInheritedDebt;
            return Max(Max(shared, account.PaidUntil) - now, TimeSpan.Zero);
        }
    }

    private static async Task<T> InTurnAsync<T>(SemaphoreSlim turns, Func<Task<T>> work, CancellationToken cancellation)
    {
        await turns.WaitAsync(cancellation);
        try
        {
            return await work();
        }
        finally
        {
            turns.Release();
        }
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private TimeSpan DebtOf(Account account)
    {
        lock (_gate)
        {
            return Max(account.PaidUntil - Now, TimeSpan.Zero);
        }
    }

    private Account Enter(string user)
    {
        lock (_gate)
        {
            var account = _accounts.GetValueOrDefault(user) ?? new Account(isThrottled ? MaxSearchesOfUser : MaxSearchesAtOnce);
            _accounts[user] = account;
            account.Searches++;
            return account;
        }
    }

    private void Leave(Account account)
    {
        lock (_gate)
        {
            account.Searches--;
            foreach (var settled in _accounts.Where(pair => pair.Value.Searches == 0 && pair.Value.PaidUntil <= Now))
            {
                _accounts.Remove(settled.Key);
            }
        }
    }

    /// <summary>Exists while its user has searches or debt. Guarded by the budget's lock.</summary>
    private sealed class Account(int turns)
    {
        public SemaphoreSlim Turns { get; } = new(turns);

        public TimeSpan PaidUntil { get; set; } = -Credit;

        public int Searches { get; set; }
    }
}
