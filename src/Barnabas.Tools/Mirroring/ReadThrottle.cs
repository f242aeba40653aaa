namespace Barnabas.Tools.Mirroring;

/// <summary>Limits the rate at which a command reads the source. Thread-safe.</summary>
internal sealed class ReadThrottle(MirrorClock clock, long? bytesPerSecond)
{
    private readonly Lock _gate = new();
    private double _untilMs;

    /// <summary>A large fetch at a low rate would be followed by a long pause, which looks like a command without progress.</summary>
    public int LimitFetch(long maxBytes) => (int)Math.Clamp(bytesPerSecond / 4 ?? maxBytes, 1, maxBytes);

    public void Count(long bytes, Moment asked)
    {
        lock (_gate)
        {
            _untilMs = Math.Max(_untilMs, asked.ElapsedMs) + (1000.0 * bytes / bytesPerSecond ?? 0);
        }
    }

    public Task WaitAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        long waitMs = (long)Volatile.Read(ref _untilMs) - clock.Now.ElapsedMs;
        return waitMs > 0 ? clock.DelayAsync(waitMs, cancellation) : Task.CompletedTask;
    }
}
