using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// A producer that waits until the high watermark reaches <c>offset</c>, so that its records are on all in-sync replicas. It continues on the
/// thread that noticed this, which is the one that serves the slowest follower. Thread-safe.
/// </summary>
internal sealed class ReplicationWait : IDisposable
{
    private readonly TaskCompletionSource<ErrorCode> _ended = new();
    private readonly ITimer _timer;

    public ReplicationWait(long offset, TimeSpan limit, TimeProvider time)
    {
        Offset = offset;
        _timer = time.CreateTimer(static wait => ((ReplicationWait)wait!).End(ErrorCode.RequestTimedOut), this, limit, Timeout.InfiniteTimeSpan);
    }

    public long Offset { get; }

    public static void EndAll(List<ReplicationWait>? waits, ErrorCode outcome)
    {
        for (int i = 0; i < waits?.Count; i++)
        {
            waits[i].End(outcome);
        }
    }

    /// <summary>Waits for the outcome, and then disposes this wait.</summary>
    public async Task<ErrorCode> WaitAsync()
    {
        using (this)
        {
            return await _ended.Task.ConfigureAwait(false);
        }
    }

    public void End(ErrorCode outcome) => _ended.TrySetResult(outcome);

    public void Dispose() => _timer.Dispose();
}
