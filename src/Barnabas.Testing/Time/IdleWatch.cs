using Barnabas.Threading;

namespace Barnabas.Testing.Time;

/// <summary>
/// Tells when the work of one clock is at rest. A thread of the pool belongs to the clock while it runs code that has used the clock, or code that such code
/// has started. Queued work has no known owner, so <see cref="UnknownWork"/> waits for the rest of the pool. Thread-safe.
/// </summary>
internal sealed class IdleWatch
{
    /// <summary>A thread that stays blocked for this long probably waits for the clock.</summary>
    private const int LongestBlockMs = 100;

    private static readonly AsyncLocal<IdleWatch?> Owner = new(OnSwitch);

    /// <summary>A watcher on the thread pool would keep the pool busy itself.</summary>
    private static readonly Action<Action> Watchers = Threads.System.Pool("idle watch", static () => int.MaxValue);

    private static readonly UnknownWork OfOneTest = new(budgetMs: 4000, refill: 1, static () => Volatile.Read(ref _threadsOfAllClocks));
    private static readonly UnknownWork OfAnyTest = new(budgetMs: 1000, refill: 0.05, static () => Volatile.Read(ref _threadsOfAllClocks));

    private static int _threadsOfAllClocks;

    private readonly Lock _gate = new();

    // Guarded by the lock. The value is true for a thread that has called IdleAsync, and may block on its result.
    private readonly Dictionary<Thread, bool> _threads = [];
    private long _switches;

    /// <summary>How many waits have ended without a rest.</summary>
    private int _overruns;

    /// <summary>How many waits a blocked thread has outlasted. Each one shortens the later waits for such threads.</summary>
    private int _blocks;

    /// <inheritdoc cref="ManualTime.RunsAlone"/>
    public bool IsAlone { get; set; }

    /// <summary>Halved whenever it runs out, so that work that never rests delays a test by at most twice the first value.</summary>
    private TimeSpan Patience => TimeSpan.FromSeconds((IsAlone ? 10 : 2) * Math.Pow(0.5, _overruns));

    private long Switches => Volatile.Read(ref _switches);

    /// <summary>Counts the caller, and all that it starts from now on, as work of this clock.</summary>
    public void Adopt()
    {
        if (Owner.Value != this)
        {
            Owner.Value = this;
        }
    }

    /// <summary>Completes when the work is at rest, when the wait has lasted too long, or when <paramref name="until"/> has completed.</summary>
    public Task IdleAsync(Task? until = null)
    {
        Adopt();
        lock (_gate)
        {
            if (_threads.ContainsKey(Thread.CurrentThread))
            {
                _threads[Thread.CurrentThread] = true;
            }
        }

        var idle = new TaskCompletionSource();
        long began = TimeProvider.System.GetTimestamp();
        Watchers(Watch);
        return idle.Task;

        bool IsLate() => TimeProvider.System.GetElapsedTime(began) >= Patience;

        bool IsOver() => until is { IsCompleted: true } || IsLate();

        void Watch()
        {
            long seen = Switches;
            while (!IsOver() && !IsAtRest(seen, IsOver))
            {
                SpinWait.SpinUntil(() => IsOver() || !IsWorking());
                seen = Switches;
            }

            // If the pool never empties, the work that is queued now still starts before this item.
            Threads.System.Post(() => Confirm(seen));
        }

        void Confirm(long seen)
        {
            if (Switches != seen && !IsOver())
            {
                Watchers(Watch);
                return;
            }

            if (IsLate())
            {
                _overruns++;
            }

            idle.SetResult();
        }
    }

    /// <summary>Only the pool reliably takes a context off its threads again.</summary>
    private static void OnSwitch(AsyncLocalValueChangedArgs<IdleWatch?> change)
    {
        if (Thread.CurrentThread.IsThreadPoolThread)
        {
            change.PreviousValue?.Leave();
            change.CurrentValue?.Enter();
        }
    }

    /// <summary>Waits for blocked threads and for unknown work. Returns false as soon as this clock has work, or has had any since that switch.</summary>
    private bool IsAtRest(long seen, Func<bool> isOver)
    {
        bool hasNews = false;
        bool HasNews() => hasNews = hasNews || isOver() || Switches != seen || IsWorking();

        // A thread looks blocked until it gets a processor, even if its wait has ended.
        if (!SpinWait.SpinUntil(() => HasNews() || !HasThreadBesideCallers(), LongestBlockMs / (_blocks + 1)))
        {
            _blocks++;
        }

        (IsAlone ? OfOneTest : OfAnyTest).Wait(HasNews);
        return !HasNews();
    }

    private void Enter()
    {
        lock (_gate)
        {
            _switches++;
            _threads[Thread.CurrentThread] = false;
            Interlocked.Increment(ref _threadsOfAllClocks);
        }
    }

    private void Leave()
    {
        lock (_gate)
        {
            Interlocked.Decrement(ref _threadsOfAllClocks);
            _threads.Remove(Thread.CurrentThread);
            _switches++;
        }
    }

    private bool IsWorking()
    {
        lock (_gate)
        {
            return _threads.Keys.Any(static thread => !thread.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
        }
    }

    private bool HasThreadBesideCallers()
    {
        lock (_gate)
        {
            return _threads.ContainsValue(false);
        }
    }
}
