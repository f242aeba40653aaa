namespace Barnabas.Storage.WriteBehind;

/// <summary>
/// Notices when a write into the page cache had to wait, because the disk cannot keep up and the kernel throttles writers until it does. For a while after
/// that, appends should run on threads that may wait. Thread-safe.
/// </summary>
internal sealed class WritePace(TimeProvider time)
{
    /// <summary>A copy into memory takes a few milliseconds at most, while the kernel throttles a writer for up to 200.</summary>
    private static readonly TimeSpan LongWrite = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan SlowFor = TimeSpan.FromSeconds(1);

    private long _lastLongWrite = long.MinValue;

    /// <summary>Whether the next write is likely to wait.</summary>
    public bool IsSlow => Volatile.Read(ref _lastLongWrite) is var last and not long.MinValue && time.GetElapsedTime(last) < SlowFor;

    public long Begin() => time.GetTimestamp();

    public void End(long began)
    {
        long now = time.GetTimestamp();
        if (time.GetElapsedTime(began, now) >= LongWrite)
        {
            Volatile.Write(ref _lastLongWrite, now);
        }
    }
}
