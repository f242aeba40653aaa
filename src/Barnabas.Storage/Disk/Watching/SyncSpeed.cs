namespace Barnabas.Storage.Disk.Watching;

/// <summary>
/// Tells whether most of a disk's recent small syncs were quick. An average would not do, because a few long pauses of a
/// busy machine would make any disk slow. Thread-safe without a lock: a lost vote does no harm.
/// </summary>
internal sealed class SyncSpeed
{
    /// <summary>With quicker syncs, overlapping them costs more time than waiting for the running one.</summary>
    public static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(1);

    /// <summary>A larger sync measures the disk's throughput, which overlapping does not raise.</summary>
    private const int MaxBytes = 32 << 10;

    private const int MaxLead = 16;

    /// <summary>By how many the quick syncs outnumber the slow ones.</summary>
    private volatile int _lead;

    /// <summary>False until a sync has taken any time.</summary>
    public bool IsQuick => _lead > 0;

    public void OnSync(TimeSpan duration, int bytes)
    {
        if (duration > TimeSpan.Zero && bytes <= MaxBytes)
        {
            _lead = Math.Clamp(_lead + (duration < SlowSync ? 1 : -1), -MaxLead, MaxLead);
        }
    }
}
