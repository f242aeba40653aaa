namespace Barnabas.Coordination.Runtime;

/// <summary>
/// A shard's timers, and the one system timer that wakes the shard for the next of them. Changes of the system clock do not affect them. Owned by the
/// shard's loop; the wake-up may come on any thread.
/// </summary>
internal sealed class ShardClock : IDisposable
{
    /// <summary>The maximum lateness of a system timer on a machine that is busy, but not stalled.</summary>
    private const int UsualLatenessMs = 100;

    private readonly TimeProvider _time;
    private readonly ShardTimers _timers = new();
    private readonly ITimer _timer;
    private readonly long _began;
    private long _wakesAtMs = long.MaxValue;

    public ShardClock(TimeProvider time, Action wake)
    {
        _time = time;
        _began = time.GetTimestamp();
        _timer = time.CreateTimer(_ => wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Milliseconds since this clock was created.</summary>
    public long ElapsedMs => (long)_time.GetElapsedTime(_began).TotalMilliseconds;

    /// <summary>Milliseconds since the epoch.</summary>
    public long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The timers that are set, with deadlines in <see cref="ElapsedMs"/>.</summary>
    public ShardTimers Timers => _timers;

    public void Set(Decision decision)
    {
        long offset = ElapsedMs - decision.NowMs;
        foreach (var change in decision.Timers)
        {
            if (change.DeadlineMs is { } deadline)
            {
                _timers.Set(change.Timer, deadline + offset);
            }
            else
            {
                _timers.Cancel(change.Timer);
            }
        }
    }

    /// <summary>Removes and returns one timer that is due at <paramref name="elapsedMs"/>, a time of <see cref="ElapsedMs"/>.</summary>
    public bool TryTake(long elapsedMs, out TimerKey due) => _timers.TryTake(elapsedMs, out due);

    /// <summary>
    /// Removes and returns one timer that is due although its wake-up has not come yet, because system timers are a few milliseconds late. After a longer
    /// stall this gives none: the requests that have been waiting go first, because heartbeats may be among them.
    /// </summary>
    public bool TryTakeLate(out TimerKey due)
    {
        long elapsed = ElapsedMs;
        if (_timers.EarliestMs is { } earliest && earliest <= elapsed && elapsed - earliest <= UsualLatenessMs)
        {
            return _timers.TryTake(elapsed, out due);
        }

        due = default;
        return false;
    }

    /// <summary>Notes that the wake-up has come, so that the next one is requested again.</summary>
    public void OnWoken() => _wakesAtMs = long.MaxValue;

    /// <summary>
    /// Arranges a wake-up for the next timer, or for another event at the given <see cref="ElapsedMs"/>. Waking too early does no harm.
    /// </summary>
    public void Arm(long? elsewhereMs)
    {
        long next = Math.Min(_timers.EarliestMs ?? long.MaxValue, elsewhereMs ?? long.MaxValue);
        if (next < _wakesAtMs)
        {
            _wakesAtMs = next;
            _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(next - ElapsedMs, 0, int.MaxValue)), Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => _timer.Dispose();
}
