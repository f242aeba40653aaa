namespace Barnabas.Storage.Disk.Watching;

/// <summary>
/// Measures how long a busy disk takes from one completed sync to the next. A queue makes each sync take longer, but not
/// this step. So the step never exceeds the time of a sync on the idle disk. Thread-safe.
/// </summary>
internal sealed class SyncSteps(TimeProvider time)
{
    private const long None = -1;

    private readonly Lock _gate = new();

    /// <summary>The oldest first.</summary>
    private readonly List<Scope> _running = [];
    private long _started;
    private long _stepBegan;

    // The longest steps that have ended since the last sample, and in the last sample that had any, in timestamp units.
    private long _longest = None;
    private long _sampled = None;

    /// <summary>The longest step since the beginning of the last sample that had any. Null before the first sync.</summary>
    public TimeSpan? Recent
    {
        get
        {
            lock (_gate)
            {
                return ToTime(Math.Max(_sampled, LongestAt(time.GetTimestamp())));
            }
        }
    }

    /// <summary>Times a sync until the result is disposed.</summary>
    public Scope Begin()
    {
        lock (_gate)
        {
            var sync = new Scope(this, ++_started, time.GetTimestamp(), Place: _running.Count + 1);
            _stepBegan = _running.Count == 0 ? sync.Began : _stepBegan;
            _running.Add(sync);
            return sync;
        }
    }

    /// <summary>Returns the longest step since the last call, including the current one. Null if the disk was idle.</summary>
    public TimeSpan? TakeSample()
    {
        lock (_gate)
        {
            long longest = LongestAt(time.GetTimestamp());
            _sampled = longest == None ? _sampled : longest;
            _longest = None;
            return ToTime(longest);
        }
    }

    private void End(Scope sync)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            _longest = LongestAt(now);
            _stepBegan = now;
            _running.Remove(sync);
        }
    }

    /// <summary>A sync that hangs while others pass it counts with its share of the queue that it has found.</summary>
    private long LongestAt(long now) =>
        _running is [var oldest, ..] ? Math.Max(_longest, Math.Max(now - _stepBegan, (now - oldest.Began) / oldest.Place)) : _longest;

    private TimeSpan? ToTime(long units) => units == None ? null : time.GetElapsedTime(0, units);

    /// <summary>A sync in progress. Its place counts the syncs that were running when it began, and itself.</summary>
    public readonly record struct Scope(SyncSteps Owner, long Number, long Began, int Place) : IDisposable
    {
        public void Dispose() => Owner.End(this);
    }
}
