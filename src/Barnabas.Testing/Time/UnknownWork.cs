namespace Barnabas.Testing.Time;

/// <summary>
/// Waits for the work in the thread pool that no clock owns: queued items, and threads between two items. If one test runs at a time, that work is the test's
/// own, and soon ends. Other tests may keep the pool busy forever, so the waits for their work have one budget for the whole process. Thread-safe.
/// </summary>
/// <param name="ownedThreads">Returns how many threads of the pool belong to a clock.</param>
internal sealed class UnknownWork(Func<int> ownedThreads)
{
    private const double BudgetMs = 1000;

    /// <summary>The budget grows back by this share of the real time.</summary>
    private const double Refill = 0.05;

    private static readonly Lock Gate = new();

    // Guarded by the lock.
    private static double _leftMs = BudgetMs;
    private static long _refilledAt = TimeProvider.System.GetTimestamp();

    /// <summary>The number of busy threads that have outlasted a wait. Later waits ignore that many.</summary>
    private int _strangers;

    /// <summary>Blocks until the pool has no unknown work, half of the remaining budget is used, or <paramref name="isOver"/> returns true.</summary>
    public void Wait(Func<bool> isOver)
    {
        long began = TimeProvider.System.GetTimestamp();
        long completed = ThreadPool.CompletedWorkItemCount;
        bool hasEnded = SpinWait.SpinUntil(() => isOver() || IsQuiet(), (int)(Spend(0) / 2));
        if (!hasEnded)
        {
            _strangers = Math.Max(BusyThreads(), 0);
        }

        // A wait during which nothing ran was only a wait for a processor, and costs nothing.
        if (!hasEnded || (!isOver() && ThreadPool.CompletedWorkItemCount != completed))
        {
            Spend(TimeProvider.System.GetElapsedTime(began).TotalMilliseconds);
        }
    }

    /// <summary>Returns what is left of the budget.</summary>
    private static double Spend(double ms)
    {
        lock (Gate)
        {
            long now = TimeProvider.System.GetTimestamp();
            double refill = TimeProvider.System.GetElapsedTime(_refilledAt, now).TotalMilliseconds * Refill;
            _refilledAt = now;
            return _leftMs = Math.Max(Math.Min(_leftMs + refill, BudgetMs) - ms, 0);
        }
    }

    private bool IsQuiet()
    {
        // Work moves from the queue to a thread and back, so the queue is read before and after the threads.
        bool wasEmpty = ThreadPool.PendingWorkItemCount == 0;
        int busy = Math.Max(BusyThreads(), 0);
        _strangers = Math.Min(_strangers, busy);
        return wasEmpty && busy == _strangers && ThreadPool.PendingWorkItemCount == 0;
    }

    private int BusyThreads()
    {
        int owned = ownedThreads();
        ThreadPool.GetMaxThreads(out int limit, out _);
        ThreadPool.GetAvailableThreads(out int available, out _);
        return limit - available - Math.Min(owned, ownedThreads());
    }
}
