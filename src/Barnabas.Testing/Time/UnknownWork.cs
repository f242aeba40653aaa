namespace Barnabas.Testing.Time;

/// <summary>
/// Waits for the work in the thread pool that no clock owns: queued items, and threads between two items. If one test runs at a time, that work is the test's
/// own, and soon ends. Other tests may keep the pool busy forever, so the waits for their work have one budget for the whole process. Thread-safe.
/// </summary>
/// <param name="budgetMs">The whole budget. One wait takes at most half of what is left.</param>
/// <param name="refill">The budget grows back by this share of the real time.</param>
/// <param name="ownedThreads">Returns how many threads of the pool belong to a clock.</param>
internal sealed class UnknownWork(double budgetMs, double refill, Func<int> ownedThreads)
{
    private readonly Lock _gate = new();

    // Guarded by the lock.
    private double _spentMs;
    private long _refilledAt = TimeProvider.System.GetTimestamp();

    /// <summary>The number of busy threads that have outlasted a wait, such as a test runner's own. Later waits ignore that many.</summary>
    private volatile int _strangers;

    /// <summary>Blocks until the pool has no unknown work, half of the remaining budget is used, or <paramref name="isOver"/> returns true.</summary>
    public void Wait(Func<bool> isOver)
    {
        long began = TimeProvider.System.GetTimestamp();
        long completed = ThreadPool.CompletedWorkItemCount;
        bool hasEnded = SpinWait.SpinUntil(() => isOver() || IsQuiet(), (int)(Spend(0) / 2));
        if (!hasEnded)
        {
            _strangers = BusyThreads();
        }

        // A wait during which nothing ran was only a wait for a processor, and costs nothing.
        if (!hasEnded || (!isOver() && ThreadPool.CompletedWorkItemCount != completed))
        {
            Spend(TimeProvider.System.GetElapsedTime(began).TotalMilliseconds);
        }
    }

    /// <summary>Returns what is left of the budget.</summary>
    private double Spend(double ms)
    {
        lock (_gate)
        {
            long now = TimeProvider.System.GetTimestamp();
            double refillMs = TimeProvider.System.GetElapsedTime(_refilledAt, now).TotalMilliseconds * refill;
            _refilledAt = now;
            _spentMs = Math.Clamp(_spentMs + ms - refillMs, 0, budgetMs);
            return budgetMs - _spentMs;
        }
    }

    private bool IsQuiet()
    {
        // Work moves from the queue to a thread and back, so the queue is read before and after the threads.
        bool wasEmpty = ThreadPool.PendingWorkItemCount == 0;
        int busy = BusyThreads();
        _strangers = Math.Min(_strangers, busy);
        return wasEmpty && busy == _strangers && ThreadPool.PendingWorkItemCount == 0;
    }

    private int BusyThreads()
    {
        int owned = ownedThreads();
        ThreadPool.GetMaxThreads(out int limit, out _);
        ThreadPool.GetAvailableThreads(out int available, out _);
        return Math.Max(limit - available - Math.Min(owned, ownedThreads()), 0);
    }
}
