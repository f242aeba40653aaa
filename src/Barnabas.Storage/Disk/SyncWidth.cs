namespace Barnabas.Storage.Disk;

/// <summary>
/// Finds how many syncs of logs a volume takes at once. A volume with a limit on its operations queues the others, and
/// the journal's rounds and the metadata log would wait behind that queue. Thread-safe.
/// </summary>
/// <param name="time">Times the syncs.</param>
/// <param name="max">The limit for a volume that queues nothing.</param>
internal sealed class SyncWidth(TimeProvider time, int max)
{
    /// <summary>One sync that hangs must not stop all others.</summary>
    private const int Min = 2;
    private const int AtFirst = 16;

    /// <summary>A sync may wait so long for others. File systems merge concurrent syncs, so some waiting pays.</summary>
    private static readonly TimeSpan MaxQueueing = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private volatile int _width = Math.Min(AtFirst, max);
    private int _running;

    /// <summary>How long a sync takes that has next to no company.</summary>
    private TimeSpan _usual;

    public int ForFlushes => _width;

    public int ForBackground => Math.Max(_width / 2, Min);

    /// <summary>Call this before a sync, and pass the result to <see cref="End"/>.</summary>
    public Sync Begin() => new(time.GetTimestamp(), Interlocked.Increment(ref _running));

    public void End(Sync sync)
    {
        TimeSpan duration = time.GetElapsedTime(sync.Began);
        Interlocked.Decrement(ref _running);
        lock (_gate)
        {
            if (sync.Running <= Min)
            {
                _usual += (duration - _usual) / 2;
            }

            // The width doubles before the first longer sync ends, so it stops growing well below the limit.
            TimeSpan queueing = duration - (_usual * 1.25);
            if (queueing > MaxQueueing)
            {
                _width = Math.Max(_width - 1, Min);
            }
            else if (queueing < MaxQueueing / 2 && sync.Running >= _width / 2 && _width < max)
            {
                _width++;
            }
        }
    }

    /// <param name="Began">The timestamp of its beginning.</param>
    /// <param name="Running">How many syncs were running then, including this one.</param>
    internal readonly record struct Sync(long Began, int Running);
}
