using Barnabas.Protocol.Apis;

namespace Barnabas.Testing.Clusters;

/// <summary>Wakes up waiters when a request to any broker of a cluster may have changed its state. Thread-safe.</summary>
internal sealed class ClusterProgress
{
    private TaskCompletionSource _next = NewSignal();

    /// <summary>Completes with the next response that may mean progress for a group.</summary>
    public Task Next => Volatile.Read(ref _next).Task;

    public void Answered(ApiKey key)
    {
        if (key is ApiKey.JoinGroup or ApiKey.SyncGroup or ApiKey.LeaveGroup or ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat or ApiKey.OffsetCommit)
        {
            Interlocked.Exchange(ref _next, NewSignal()).SetResult();
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
