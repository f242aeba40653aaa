namespace Barnabas.Testing.Time;

/// <summary>
/// A clock that stands still until a test moves it. <see cref="RunAsync(Task, TimeSpan?)"/> lets short pauses in the code under test pass as soon as
/// it waits for them. Timers fire on the thread that moves the clock, in the order in which they are due. Thread-safe.
/// </summary>
public sealed class ManualTime : TimeProvider
{
    /// <summary>Longer than any backoff and shorter than any timeout of a client with default options.</summary>
    public static readonly TimeSpan DefaultStep = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RealTimeBound = TimeSpan.FromSeconds(60);

    private readonly DateTimeOffset _start;
    private readonly List<ManualTimer> _timers = [];
    private readonly IdleWatch _work = new();
    private readonly Lock _gate = new();

    // Guarded by the lock.
    private TimeSpan _elapsed;
    private TimeSpan _shift;
    private TaskCompletionSource _changed = NewSignal();

    public ManualTime()
        : this(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero))
    {
    }

    public ManualTime(DateTimeOffset start)
    {
        _start = start;
        _work.Adopt();
    }

    /// <summary>
    /// Set it if no other test runs in the process at the same time. All work in the thread pool then counts as this clock's, and <see cref="IdleAsync"/> is
    /// more patient. Otherwise the clock can miss queued work, because it waits only briefly for work that may be another test's.
    /// </summary>
    public bool RunsAlone
    {
        get => _work.IsAlone;
        init => _work.IsAlone = value;
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>The time that has passed since the start. Changes of the wall clock do not affect it.</summary>
    public TimeSpan Elapsed
    {
        get
        {
            lock (_gate)
            {
                return _elapsed;
            }
        }
    }

    public override DateTimeOffset GetUtcNow()
    {
        lock (_gate)
        {
            return _start + _elapsed + _shift;
        }
    }

    public override long GetTimestamp()
    {
        _work.Adopt();
        return Elapsed.Ticks;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ManualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Moves the clock forward and fires the timers that become due.</summary>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        TimeSpan end = Elapsed + by;
        while (TakeDue(end) is { } timer)
        {
            timer.Fire();
        }
    }

    public void AdvanceMs(double milliseconds) => Advance(TimeSpan.FromMilliseconds(milliseconds));

    /// <summary>Sets the wall clock forward or back, as an administrator may do. No time passes, so no timer fires.</summary>
    public void ShiftClock(TimeSpan by)
    {
        lock (_gate)
        {
            _shift += by;
        }
    }

    /// <summary>
    /// Completes when the code that uses this clock is at rest: none of its work runs on the thread pool, or is queued there. The clock does not move. Sockets
    /// and dedicated threads are not watched. If the code never rests, the wait ends after two seconds, and later waits end sooner.
    /// </summary>
    public Task IdleAsync() => _work.IdleAsync();

    /// <summary>Completes when a timer is due between these two distances from now. Returns how far away it is.</summary>
    public async Task<TimeSpan> WaitForTimerAsync(TimeSpan nearest, TimeSpan farthest)
    {
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                if (FindTimer(nearest, farthest) is { } found)
                {
                    return found;
                }

                changed = _changed.Task;
            }

            await BoundedAsync(changed).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for a timer that is due between these two distances from now, and for <see cref="IdleAsync"/>. Then moves the clock there.</summary>
    public async Task PassAsync(TimeSpan nearest, TimeSpan farthest)
    {
        TimeSpan first = await WaitForTimerAsync(nearest, farthest).ConfigureAwait(false);
        await IdleAsync().ConfigureAwait(false);
        Advance(FindTimer(nearest, farthest) ?? first);
    }

    /// <summary>
    /// Until the task completes, moves the clock to the next timer whenever one is due within a step and the code is at rest: see <see cref="IdleAsync"/>. So
    /// time passes only while everything waits for it, and longer waits, such as timeouts, do not expire.
    /// </summary>
    /// <exception cref="TimeoutException">The task has been waiting for something other than a timer for a minute of real time.</exception>
    public async Task RunAsync(Task task, TimeSpan? step = null)
    {
        TimeSpan longest = step ?? DefaultStep;
        while (!task.IsCompleted)
        {
            Task changed = Volatile.Read(ref _changed).Task;
            if (FindTimer(TimeSpan.MinValue, longest) is null)
            {
                await BoundedAsync(Task.WhenAny(task, changed)).ConfigureAwait(false);
                continue;
            }

            await Task.WhenAny(task, _work.IdleAsync(until: task)).ConfigureAwait(false);
            if (!task.IsCompleted && FindTimer(TimeSpan.MinValue, longest) is { } soon)
            {
                Advance(soon);
            }
        }

        await task.ConfigureAwait(false);
    }

    /// <inheritdoc cref="RunAsync(Task, TimeSpan?)"/>
    public async Task<T> RunAsync<T>(Task<T> task, TimeSpan? step = null)
    {
        await RunAsync((Task)task, step).ConfigureAwait(false);
        return await task.ConfigureAwait(false);
    }

    internal bool Set(ManualTimer timer, TimeSpan dueTime, TimeSpan period)
    {
        _work.Adopt();
        TaskCompletionSource changed;
        lock (_gate)
        {
            _timers.Remove(timer);
            if (timer.IsDisposed)
            {
                return false;
            }

            timer.Period = period;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                timer.Due = _elapsed + dueTime;
                _timers.Add(timer);
            }

            changed = _changed;
            _changed = NewSignal();
        }

        changed.SetResult();
        return true;
    }

    internal void Remove(ManualTimer timer)
    {
        lock (_gate)
        {
            timer.IsDisposed = true;
            _timers.Remove(timer);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns the distance to the first timer that is due between these two distances from now; null if there is none.</summary>
    private TimeSpan? FindTimer(TimeSpan nearest, TimeSpan farthest)
    {
        lock (_gate)
        {
            return _timers.Select(timer => (TimeSpan?)(timer.Due - _elapsed)).Where(wait => wait >= nearest && wait <= farthest).Min();
        }
    }

    private async Task BoundedAsync(Task task)
    {
        try
        {
            await task.WaitAsync(RealTimeBound).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            lock (_gate)
            {
                string waits = string.Join(", ", _timers.Select(timer => (timer.Due - _elapsed).ToString()).Order(StringComparer.Ordinal));
                throw new TimeoutException($"Nothing happened for {RealTimeBound}; timers are due in: {(waits.Length == 0 ? "none" : waits)}.", e);
            }
        }
    }

    /// <summary>
    /// Takes the next timer that is due by <paramref name="end"/> and moves the clock to it. If there is none, moves the clock to the end and returns
    /// null.
    /// </summary>
    private ManualTimer? TakeDue(TimeSpan end)
    {
        lock (_gate)
        {
            // If timers are due at the same time, the one that was set first fires first.
            ManualTimer? next = _timers.MinBy(timer => timer.Due);
            if (next is null || next.Due > end)
            {
                _elapsed = end > _elapsed ? end : _elapsed;
                return null;
            }

            _elapsed = next.Due > _elapsed ? next.Due : _elapsed;
            _timers.Remove(next);
            if (next.Period > TimeSpan.Zero)
            {
                next.Due = _elapsed + next.Period;
                _timers.Add(next);
            }

            return next;
        }
    }
}
