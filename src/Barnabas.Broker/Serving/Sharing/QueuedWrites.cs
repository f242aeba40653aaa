using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Decides when a share partition writes its changes, and keeps the acknowledgements that wait for the next write. One write is in flight at a time. Guarded
/// by the share partition's lock.
/// </summary>
internal sealed class QueuedWrites(int leaderEpoch)
{
    /// <summary>The pause after a failed write, unless an acknowledgement is waiting.</summary>
    private const int RetryMs = 1000;

    private List<TaskCompletionSource<ApiError>>? _waiting;
    private long _notBeforeMs = long.MinValue;

    public int LeaderEpoch => leaderEpoch;

    /// <summary>The epoch of the state that was loaded.</summary>
    public int StateEpoch { get; set; }

    /// <summary>Whether the last write failed.</summary>
    public bool IsFailing => _notBeforeMs != long.MinValue;

    /// <summary>Returns the outcome of the next write to begin.</summary>
    public Task<ApiError> AwaitNext()
    {
        // One source for each request: a task with several continuations would move all but one to the thread pool.
        (_waiting ??= []).Add(new());
        return _waiting[^1].Task;
    }

    /// <summary>Returns the write to start now, if there is one, and the acknowledgements that get its outcome.</summary>
    public (ShareStateWrite Write, List<TaskCompletionSource<ApiError>>? Waiting)? TryBegin(SharePartition state, DeadlineTimer timer, long nowMs) =>
        state is { NeedsWrite: true, IsWriting: false } && (_waiting is not null || timer.HasReached(_notBeforeMs, nowMs))
            ? (state.BeginWrite(StateEpoch, leaderEpoch), TakeWaiting())
            : null;

    public void OnEnded(bool isCommitted, long nowMs) => _notBeforeMs = isCommitted ? long.MinValue : nowMs + RetryMs;

    public List<TaskCompletionSource<ApiError>>? TakeWaiting()
    {
        var waiting = _waiting;
        _waiting = null;
        return waiting;
    }
}
