namespace Barnabas.Tests;

/// <summary>A clock whose date can be set forward and back, as NTP or an operator does it. Its timestamps and timers are those of the source. Thread-safe.</summary>
public sealed class SteppedWallClock(TimeProvider source) : TimeProvider
{
    private long _offsetTicks;

    public override long TimestampFrequency => source.TimestampFrequency;

    public void Step(TimeSpan by) => Interlocked.Add(ref _offsetTicks, by.Ticks);

    public override DateTimeOffset GetUtcNow() => source.GetUtcNow().AddTicks(Interlocked.Read(ref _offsetTicks));

    public override long GetTimestamp() => source.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => source.CreateTimer(callback, state, dueTime, period);
}
