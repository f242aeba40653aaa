namespace Barnabas.Tools.Mirroring;

/// <summary>The time and the waits of a command. The simulation replaces the waits, to keep them on its one thread.</summary>
internal class MirrorClock(TimeProvider time)
{
    private readonly long _started = time.GetTimestamp();

    public Moment Now => new((long)time.GetElapsedTime(_started).TotalMilliseconds, time.GetUtcNow().ToUnixTimeMilliseconds());

    public virtual Task DelayAsync(long ms, CancellationToken cancellation) => Task.Delay(TimeSpan.FromMilliseconds(ms), time, cancellation);
}

/// <param name="ElapsedMs">Orders the events of this process, and measures its intervals.</param>
/// <param name="WallMs">Unix time, for what is recorded.</param>
internal readonly record struct Moment(long ElapsedMs, long WallMs);
