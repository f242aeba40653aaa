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
    private StoredExtent _writing;

    public long NotBeforeMs { get; private set; } = long.MinValue;

    /// <summary>What the coordinator has confirmed.</summary>
    public StoredExtent Stored { get; private set; }

    public bool IsAwaited => _waiting is not null;

    /// <summary>The epoch of the state that was loaded.</summary>
    public int StateEpoch { get; private set; }

    /// <summary>Whether the last write failed.</summary>
    public bool IsFailing => NotBeforeMs != long.MinValue;

    /// <summary>Returns the outcome of the next write to begin.</summary>
    public Task<ApiError> AwaitNext()
    {
        // One source for each request: a task with several continuations would move all but one to the thread pool.
        (_waiting ??= []).Add(new());
        return _waiting[^1].Task;
    }

    public void OnLoaded(ShareStateResult stored)
    {
        StateEpoch = stored.StateEpoch;
        Stored = StoredExtent.Of(stored.StartOffset, stored.Batches);
    }

    public ShareStateWrite Begin(SharePartition state)
    {
        var write = state.BeginWrite(StateEpoch, leaderEpoch);
        _writing = StoredExtent.Of(write.StartOffset, write.Batches);
        return write;
    }

    public void OnEnded(bool isCommitted, long nowMs)
    {
        NotBeforeMs = isCommitted ? long.MinValue : nowMs + RetryMs;
        Stored = isCommitted ? Stored.After(_writing) : Stored;
    }

    public List<TaskCompletionSource<ApiError>>? TakeWaiting()
    {
        var waiting = _waiting;
        _waiting = null;
        return waiting;
    }
}
