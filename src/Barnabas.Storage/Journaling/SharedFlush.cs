using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk.Watching;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// One flush of a log, and the callers that wait for it. Each caller has a task of its own, because the runtime would
/// continue all but the first caller of one task on its thread pool. All callers must join before the flush begins.
/// </summary>
internal sealed class SharedFlush(DiskActivity disk, TimeProvider time)
{
    private readonly long _asked = time.GetTimestamp();
    private readonly List<TaskCompletionSource<ErrorCode>> _callers = [];

    public Task<ErrorCode> Join()
    {
        var caller = new TaskCompletionSource<ErrorCode>();
        _callers.Add(caller);
        return caller.Task;
    }

    /// <summary>The callers continue within this call.</summary>
    public void Complete(ErrorCode result)
    {
        disk.OnFlushWaited(time.GetElapsedTime(_asked));
        foreach (TaskCompletionSource<ErrorCode> caller in _callers)
        {
            caller.SetResult(result);
        }
    }

    public void Fail(Exception failure) => _callers.ForEach(caller => caller.SetException(failure));
}
