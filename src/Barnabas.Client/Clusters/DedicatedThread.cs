using Barnabas.Network.Brokers;

namespace Barnabas.Client.Clusters;

/// <summary>
/// A thread that sleeps until it is given work or an alarm is due, and then runs its one callback. Thread-pool threads spin before they sleep; if a little work
/// arrives every millisecond, a dedicated thread needs only a fraction of their CPU time. It starts on demand, and exits after it has been idle for a while.
/// Thread-safe.
/// </summary>
/// <param name="time">The system clock: the thread sleeps by real time.</param>
/// <param name="name">The thread's name in debuggers.</param>
/// <param name="work">The callback: receives true if the alarm was due, and false for each <see cref="TryRun"/>.</param>
internal sealed class DedicatedThread(TimeProvider time, string name, Action<bool> work)
{
    private const long KeepAliveMs = 10_000;

    /// <summary>The thread is not woken for an alarm if it would sleep past the alarm by no more than this.</summary>
    private const long ToleranceMs = 1;
    private const long Never = long.MaxValue;
    private const long IsAwake = 0;

    private const int Absent = 0;
    private const int Idle = 1;
    private const int Busy = 2;

    private readonly AutoResetEvent _wake = new(false);
    private volatile bool _isStopped;
    private int _state;
    private long _alarmMs = Never;
    private long _asleepUntilMs = IsAwake;

    /// <summary>Runs the callback on the thread immediately; returns false if the thread is still busy.</summary>
    public bool TryRun()
    {
        switch (Interlocked.CompareExchange(ref _state, Busy, Idle))
        {
            case Idle:
                _wake.Set();
                return true;
            case Absent:
                return TryStart(Busy);
            default:
                return false;
        }
    }

    /// <summary>Sets the alarm, and replaces the previous one.</summary>
    /// <param name="ms">Milliseconds from now; <see cref="long.MaxValue"/> for never.</param>
    public void SetAlarm(long ms)
    {
        long alarmMs = ms == Never ? Never : time.MonotonicMs + ms;
        // A full fence: either this code sees that the thread is asleep, or the thread sees the alarm before it falls asleep.
        Interlocked.Exchange(ref _alarmMs, alarmMs);
        if (alarmMs < Volatile.Read(ref _asleepUntilMs) - ToleranceMs)
        {
            _wake.Set();
        }
        else if (alarmMs != Never && Volatile.Read(ref _state) == Absent)
        {
            TryStart(Idle);
        }
    }

    /// <summary>Clears the alarm, and lets the thread exit as soon as it is idle. Later work still runs, on a new thread.</summary>
    public void Stop()
    {
        _isStopped = true;
        SetAlarm(Never);
        _wake.Set();
    }

    private bool TryStart(int state)
    {
        if (Interlocked.CompareExchange(ref _state, state, Absent) != Absent)
        {
            return false;
        }

        new Thread(Run) { IsBackground = true, Name = name }.UnsafeStart();
        return true;
    }

    private void Run()
    {
        long endMs = time.MonotonicMs + KeepAliveMs;
        while (true)
        {
            long nowMs = time.MonotonicMs;
            bool isAlarm = Volatile.Read(ref _alarmMs) <= nowMs && Interlocked.CompareExchange(ref _state, Busy, Idle) == Idle;
            if (isAlarm || Volatile.Read(ref _state) == Busy)
            {
                if (isAlarm)
                {
                    Interlocked.Exchange(ref _alarmMs, Never);
                }

                work(isAlarm);
                Interlocked.Exchange(ref _state, Idle);
                endMs = time.MonotonicMs + KeepAliveMs;
            }
            else if ((nowMs < endMs && !_isStopped) || Volatile.Read(ref _alarmMs) != Never)
            {
                Sleep(nowMs, endMs);
            }
            else if (Interlocked.CompareExchange(ref _state, Absent, Idle) == Idle)
            {
                if (Interlocked.Read(ref _alarmMs) != Never)
                {
                    // Another thread set the alarm just now, while this thread still looked alive.
                    TryStart(Idle);
                }

                return;
            }
        }
    }

    private void Sleep(long nowMs, long endMs)
    {
        long untilMs = Volatile.Read(ref _alarmMs);
        untilMs = untilMs == Never ? endMs : untilMs;
        Interlocked.Exchange(ref _asleepUntilMs, untilMs);
        if (Volatile.Read(ref _alarmMs) >= untilMs && Volatile.Read(ref _state) == Idle)
        {
            _wake.WaitOne((int)Math.Clamp(untilMs - nowMs, 0, int.MaxValue));
        }

        Volatile.Write(ref _asleepUntilMs, IsAwake);
    }
}
