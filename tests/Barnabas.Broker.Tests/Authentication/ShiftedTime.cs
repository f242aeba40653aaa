namespace Barnabas.Broker.Tests.Authentication;

/// <summary>The real time plus a shift. Timers ignore the shift, so sessions and tokens age while nothing times out.</summary>
internal sealed class ShiftedTime : TimeProvider
{
    private long _seconds;

    public void Skip(int seconds) => Interlocked.Add(ref _seconds, seconds);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(Volatile.Read(ref _seconds));

    public override long GetTimestamp() => base.GetTimestamp() + (Volatile.Read(ref _seconds) * TimestampFrequency);
}
