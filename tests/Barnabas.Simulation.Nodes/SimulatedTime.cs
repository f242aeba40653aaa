namespace Barnabas.Simulation.Nodes;

/// <summary>The clock of a process. Its timers are events of the world.</summary>
internal sealed class SimulatedTime(Process process, WallClock? clock = null) : TimeProvider
{
    private readonly WallClock _clock = clock ?? new(process.World);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => process.World.Now;

    public override DateTimeOffset GetUtcNow() => _clock.Now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SimulatedTimer(process, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class SimulatedTimer(Process process, TimerCallback callback, object? state) : ITimer
    {
        private int _changes;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            int change = ++_changes;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                process.In(dueTime, () => Fire(change, period));
            }

            return true;
        }

        public void Dispose() => _changes++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(int change, TimeSpan period)
        {
            if (change != _changes)
            {
                return;
            }

            if (period > TimeSpan.Zero)
            {
                process.In(period, () => Fire(change, period));
            }

            callback(state);
        }
    }
}
