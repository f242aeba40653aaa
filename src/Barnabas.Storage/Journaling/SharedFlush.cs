using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Threading;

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
        if (_callers is [var only])
        {
            only.SetResult(result);
            return;
        }

        // The responses to one connection then leave together, and a waiting consumer gets all the records at once.
        var wakeUps = new WakeUps();
        using (wakeUps.Gather())
        {
            _callers.ForEach(caller => caller.SetResult(result));
        }

        wakeUps.Release();
    }

    public void Fail(Exception failure) => _callers.ForEach(caller => caller.SetException(failure));
}
