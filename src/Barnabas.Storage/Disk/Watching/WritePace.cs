namespace Barnabas.Storage.Disk.Watching;

/// <summary>
/// Notices when a write into the page cache has to wait, because the disk is frozen or cannot keep up. Meanwhile, and for a while after that, appends to its
/// directory should run on threads that may wait. Thread-safe.
/// </summary>
internal sealed class WritePace(TimeProvider time)
{
    private const long Never = long.MinValue;

    /// <summary>A copy into memory takes a few milliseconds at most, while the kernel throttles a writer for up to 200.</summary>
    private static readonly TimeSpan LongWrite = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan SlowFor = TimeSpan.FromSeconds(1);

    private long _lastLongWrite = Never;

    /// <summary>The ticks of the latest write since the last sample.</summary>
    private long _lastDuration = Never;

    /// <summary>When one of the writes in progress began. If another one hangs, the next that begins hangs too, and is then this one.</summary>
    private long _writingSince = Never;

    /// <summary>Whether the next write is likely to wait.</summary>
    public bool IsSlow =>
        (Volatile.Read(ref _lastLongWrite) is var last and not Never && time.GetElapsedTime(last) < SlowFor)
        || (Volatile.Read(ref _writingSince) is var since and not Never && time.GetElapsedTime(since) >= LongWrite);

    public long Begin()
    {
        long now = time.GetTimestamp();
        Interlocked.CompareExchange(ref _writingSince, now, Never);
        return now;
    }

    public void End(long began)
    {
        long now = time.GetTimestamp();
        TimeSpan duration = time.GetElapsedTime(began, now);
        Volatile.Write(ref _lastDuration, duration.Ticks);
        if (duration >= LongWrite)
        {
            Volatile.Write(ref _lastLongWrite, now);
        }

        Interlocked.CompareExchange(ref _writingSince, Never, began);
    }

    /// <summary>Returns how long the latest write took, or the one in progress has taken. Null if there was none since the last call.</summary>
    public TimeSpan? TakeSample()
    {
        long ticks = Interlocked.Exchange(ref _lastDuration, Never);
        if (Volatile.Read(ref _writingSince) is var since and not Never)
        {
            ticks = Math.Max(ticks, time.GetElapsedTime(since).Ticks);
        }

        return ticks == Never ? null : TimeSpan.FromTicks(ticks);
    }
}
