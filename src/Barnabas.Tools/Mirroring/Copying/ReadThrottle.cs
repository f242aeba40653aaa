namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>Limits the rate at which a command reads the source. Thread-safe.</summary>
internal sealed class ReadThrottle(MirrorClock clock, long? bytesPerSecond)
{
    private readonly Lock _gate = new();
    private double _untilMs;

    public long? BytesPerSecond => bytesPerSecond;

    public void Count(long bytes, Moment asked)
    {
        lock (_gate)
        {
            _untilMs = Math.Max(_untilMs, asked.ElapsedMs) + (1000.0 * bytes / bytesPerSecond ?? 0);
        }
    }

    /// <summary>Counts bytes that have just been read, and waits until more may be read.</summary>
    public Task PayAsync(long bytes, CancellationToken cancellation)
    {
        Count(bytes, clock.Now);
        return WaitAsync(cancellation);
    }

    public Task WaitAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        long waitMs = (long)Volatile.Read(ref _untilMs) - clock.Now.ElapsedMs;
        return waitMs > 0 ? clock.DelayAsync(waitMs, cancellation) : Task.CompletedTask;
    }
}
