namespace Barnabas.Client.Hosting.Registration;

/// <summary>
/// The clock of clients whose application has one with its own timers, usually a test's fake. Dates are the application's.
/// Timers run at least in real time, so that sends end while that clock stands still, and also follow when it is advanced.
/// Thread-safe.
/// </summary>
internal sealed class UnstoppableTime(TimeProvider application, TimeProvider real) : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly long _started = real.GetTimestamp();
    private long _lastReal = real.GetTimestamp();
    private long _lastApplication = application.GetTimestamp();
    private TimeSpan _lead;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => application.LocalTimeZone;

    public override DateTimeOffset GetUtcNow() => application.GetUtcNow();

    public override long GetTimestamp()
    {
        // Reading a fake clock may fire its timers, so that is done outside the lock.
        long before = real.GetTimestamp();
        long now = application.GetTimestamp();
        lock (_gate)
        {
            if (now >= _lastApplication)
            {
                TimeSpan gained = application.GetElapsedTime(_lastApplication, now) - real.GetElapsedTime(_lastReal);
                _lead += gained > TimeSpan.Zero ? gained : TimeSpan.Zero;
                _lastApplication = now;
                _lastReal = before;
            }

            return (real.GetElapsedTime(_started) + _lead).Ticks;
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new PairedTimer(this, application, real, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>A real timer, which one of the application's clock wakes early.</summary>
    private sealed class PairedTimer : ITimer
    {
        private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

        private readonly Lock _gate = new();
        private readonly UnstoppableTime _time;
        private readonly Action _callback;
        private readonly ITimer _real;
        private readonly ITimer _application;
        private long? _due;
        private TimeSpan _period;

        public PairedTimer(UnstoppableTime time, TimeProvider application, TimeProvider real, Action callback)
        {
            _time = time;
            _callback = callback;
            _real = real.CreateTimer(_ => OnWakeup(), null, Never, Never);
            _application = application.CreateTimer(_ => _real.Change(TimeSpan.Zero, Never), null, Never, Never);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_gate)
            {
                _due = dueTime == Never ? null : _time.GetTimestamp() + dueTime.Ticks;
                _period = period;
                return Arm(dueTime);
            }
        }

        public void Dispose()
        {
            _application.Dispose();
            _real.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            _application.Dispose();
            return _real.DisposeAsync();
        }

        private bool Arm(TimeSpan wait) => _real.Change(wait, Never) && _application.Change(wait, Never);

        private void OnWakeup()
        {
            lock (_gate)
            {
                if (_due - _time.GetTimestamp() is not { } left)
                {
                    return;
                }

                if (left >= TimeSpan.TicksPerMillisecond)
                {
                    Arm(TimeSpan.FromTicks(left));
                    return;
                }

                Change(_period > TimeSpan.Zero ? _period : Never, _period);
            }

            _callback();
        }
    }
}
