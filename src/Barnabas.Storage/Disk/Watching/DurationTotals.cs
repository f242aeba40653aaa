namespace Barnabas.Storage.Disk.Watching;

/// <summary>Counts durations and adds them up, without a lock. Thread-safe.</summary>
internal sealed class DurationTotals
{
    private long _count;
    private long _ticks;

    public long Count => Volatile.Read(ref _count);

    public TimeSpan Sum => TimeSpan.FromTicks(Volatile.Read(ref _ticks));

    public void Add(TimeSpan duration)
    {
        Interlocked.Add(ref _ticks, duration.Ticks);
        Interlocked.Increment(ref _count);
    }
}
