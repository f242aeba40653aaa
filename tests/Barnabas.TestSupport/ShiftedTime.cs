namespace Barnabas.Tests;

/// <summary>The real time plus a shift. Timers ignore the shift, so sessions and tokens age while nothing times out.</summary>
public sealed class ShiftedTime : TimeProvider
{
    private long _seconds;
    private long _wallSeconds;

    public void Skip(int seconds) => Interlocked.Add(ref _seconds, seconds);

    /// <summary>Changes the date, though no time passes.</summary>
    public void StepWallClock(int seconds) => Interlocked.Add(ref _wallSeconds, seconds);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(Volatile.Read(ref _seconds) + Volatile.Read(ref _wallSeconds));

    public override long GetTimestamp() => base.GetTimestamp() + (Volatile.Read(ref _seconds) * TimestampFrequency);
}
