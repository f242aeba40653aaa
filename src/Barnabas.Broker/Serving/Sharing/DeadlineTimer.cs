using Barnabas.Coordination.Sharing;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// The one timer of a share partition. It is only ever set earlier, so acknowledgements do not touch it; if it fires too early, its owner sets it again.
/// Guarded by the owner's lock.
/// </summary>
internal sealed class DeadlineTimer(TimeProvider time, TimerCallback onDue) : IDisposable
{
    private ITimer? _timer;
    private long _dueMs = RecordRange.Never;

    /// <summary>Makes the timer fire no later than at a deadline.</summary>
    public void FireBy(long dueMs, long nowMs)
    {
        if (dueMs < _dueMs)
        {
            _dueMs = dueMs;
            _timer ??= time.CreateTimer(onDue, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Change(TimeSpan.FromMilliseconds(Math.Max(dueMs - nowMs, 1)), Timeout.InfiniteTimeSpan);
        }
    }

    public void OnFired() => _dueMs = RecordRange.Never;

    public void Dispose() => _timer?.Dispose();
}
