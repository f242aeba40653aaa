using System.Threading.Tasks.Sources;

namespace Barnabas.Client.Clusters;

/// <summary>
/// Lets one loop or poll wait for a signal or a timeout, without allocating. Any thread may signal. A signal that arrives while the waiter works is kept for
/// its next wait. Waits may end without either, so the waiter must check for itself whether there is work.
/// </summary>
internal sealed class LoopSignal : IValueTaskSource, IDisposable
{
    private const int Working = 0;
    private const int Waiting = 1;
    private const int Signalled = 2;

    private readonly DedicatedThread? _thread;
    private readonly ITimer? _timer;
    private ManualResetValueTaskSourceCore<bool> _source;
    private Action? _complete;
    private int _state;
    private bool _isTimerSet;

    /// <param name="time">The clock for timeouts.</param>
    /// <param name="threadName">
    /// If set, the waiter continues on a dedicated thread of this name, which pays off if it wakes up constantly. If null, or if <paramref name="time"/> is not
    /// the system's clock, the only one that such a thread can use, the waiter continues on the thread pool.
    /// </param>
    public LoopSignal(TimeProvider time, string? threadName = null)
    {
        if (threadName is not null && time == TimeProvider.System)
        {
            _thread = new(time, threadName, Resume);
        }
        else
        {
            _timer = OwnContext.CreateTimer(time, static wakeup => ((LoopSignal)wakeup!).Signal(), this);
        }
    }

    public void Signal()
    {
        if (Interlocked.Exchange(ref _state, Signalled) != Waiting)
        {
            return;
        }

        if (_thread is null)
        {
            _source.RunContinuationsAsynchronously = true;
            _source.SetResult(true);
        }
        else if (!_thread.TryRun())
        {
            // Not the thread pool, which the application may have blocked.
            ClientThreads.Shared.Post(_complete ??= Complete);
        }
    }

    /// <summary>Signals, and runs the waiter's continuation within this call: only for threads that hold no lock and can spare the time.</summary>
    public void SignalHere()
    {
        if (Interlocked.Exchange(ref _state, Signalled) == Waiting)
        {
            Complete();
        }
    }

    /// <summary>Whether there was a signal since the last wait. A loop in the middle of long work can check it now and then.</summary>
    public bool IsSignalled => Volatile.Read(ref _state) == Signalled;

    /// <summary>Consumes a signal without waiting. Call it before looking for work, not after.</summary>
    public void Take() => Interlocked.CompareExchange(ref _state, Working, Signalled);

    /// <summary>Signals after this many milliseconds. If a wait starts before that, its own timeout replaces this one.</summary>
    public void SignalAfter(long ms) => SetTimer(ms);

    /// <summary>Completes at the next signal, or after this many milliseconds.</summary>
    public ValueTask WaitAsync(long ms)
    {
        if (Interlocked.CompareExchange(ref _state, Working, Signalled) == Signalled || ms <= 0)
        {
            return ValueTask.CompletedTask;
        }

        _source.Reset();
        var wait = new ValueTask(this, _source.Version);
        SetTimer(ms);
        if (Interlocked.CompareExchange(ref _state, Waiting, Working) != Working)
        {
            // A signal arrived in the meantime.
            _source.SetResult(true);
        }

        return wait;
    }

    public void Dispose()
    {
        _timer?.Dispose();
        _thread?.Stop();
    }

    void IValueTaskSource.GetResult(short token)
    {
        _source.GetResult(token);
        // A full fence: a signal that finds another one pending does nothing, so the work queued before it must be visible from here on.
        Interlocked.Exchange(ref _state, Working);
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    private void SetTimer(long ms)
    {
        if (_thread is not null)
        {
            _thread.SetAlarm(ms < int.MaxValue ? ms : long.MaxValue);
        }
        else if (ms < int.MaxValue)
        {
            _isTimerSet = true;
            _timer!.Change(TimeSpan.FromMilliseconds(ms), Timeout.InfiniteTimeSpan);
        }
        else if (_isTimerSet)
        {
            _isTimerSet = false;
            _timer!.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Runs on the dedicated thread, because the timeout has expired or because <see cref="Signal"/> left the continuation to it.</summary>
    private void Resume(bool isAlarm)
    {
        if (isAlarm)
        {
            SignalHere();
        }
        else
        {
            Complete();
        }
    }

    private void Complete()
    {
        _source.RunContinuationsAsynchronously = false;
        _source.SetResult(true);
    }
}
