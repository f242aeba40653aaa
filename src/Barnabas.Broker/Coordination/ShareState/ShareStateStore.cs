using Barnabas.Broker.Background;
using Barnabas.Broker.ShareState.Apis;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ShareState;

/// <summary>Retries operations on share state until they succeed, fail for good, or run out of time. Thread-safe.</summary>
/// <param name="attempt">Runs an operation once, on its current coordinator.</param>
/// <param name="image">The current metadata.</param>
/// <param name="metrics">Counts abandoned operations.</param>
/// <param name="tasks">Ends the retries when the broker stops. Later operations fail at once.</param>
/// <param name="logger">Receives the causes of abandoned operations.</param>
internal sealed partial class ShareStateStore(
    Func<IShareStateApi, ShareStateOperation, Task<ShareStateResult>> attempt,
    Func<MetadataImage> image,
    ShareStateMetrics metrics,
    NodeTasks tasks,
    ILogger logger) : IShareStateStore
{
    /// <summary>Outlasts the failover from a dead coordinator, and ends before a client's request times out.</summary>
    internal static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Bounds the memory that piles up while coordinators are unavailable.</summary>
    internal const int MaxPending = 100_000;

    /// <summary>Any client that may describe a group can start summaries, so they are refused earlier and leave room for acknowledgements.</summary>
    internal const int MaxPendingForSummaries = MaxPending / 2;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    private readonly OnceAMinute _warnings = new(tasks.Time);
    private int _pending;

    public Task<ShareStateResult> InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset) =>
        RunAsync(InitializeStateApi.Instance, new ShareStateOperation.Initialize(key, stateEpoch, startOffset));

    public Task<ShareStateResult> ReadAsync(SharePartitionKey key, int leaderEpoch) =>
        RunAsync(ReadStateApi.Instance, new ShareStateOperation.Read(key, leaderEpoch));

    public Task<ShareStateResult> WriteAsync(SharePartitionKey key, ShareStateWrite write) =>
        RunAsync(WriteStateApi.Instance, new ShareStateOperation.Write(key, write));

    public Task<ShareStateResult> SummarizeAsync(SharePartitionKey key) => RunAsync(SummarizeStateApi.Instance, new ShareStateOperation.Summarize(key));

    public Task<ShareStateResult> DeleteAsync(SharePartitionKey key, Func<bool> isWanted) =>
        RunAsync(DeleteStateApi.Instance, new ShareStateOperation.Delete(key), isWanted);

    private async Task<ShareStateResult> RunAsync(IShareStateApi api, ShareStateOperation operation, Func<bool>? isWanted = null)
    {
        try
        {
            int limit = operation is ShareStateOperation.Summarize ? MaxPendingForSummaries : MaxPending;
            if (Interlocked.Increment(ref _pending) > limit)
            {
                return Abandon(operation, $"More than {limit} operations are waiting for share coordinators.");
            }

            long started = tasks.Time.GetTimestamp();
            for (int attempts = 1; ; attempts++)
            {
                tasks.Stopping.ThrowIfCancellationRequested();
                if (isWanted?.Invoke() == false)
                {
                    return ShareStateResult.Of(ErrorCode.NotCoordinator);
                }

                var result = await tasks.UntilStopping(attempt(api, operation)).ConfigureAwait(false);
                if (!IsTransient(result.Error, operation.Key))
                {
                    return Conclude(operation, result);
                }

                var backoff = ExponentialBackoff.After(attempts, FirstBackoff, MaxBackoff);
                if (tasks.Time.GetElapsedTime(started) + backoff > RetryTimeout)
                {
                    return Abandon(operation, result.Message ?? result.Error.Facts.Message);
                }

                await tasks.DelayAsync(backoff).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (tasks.IsStopping)
        {
            return new(ErrorCode.CoordinatorNotAvailable, "The broker is stopping.");
        }
        catch (Exception failure)
        {
            Warn(operation, failure.Message, failure);
            return new(ErrorCode.UnknownServerError, failure.Message);
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }
    }

    /// <summary>A coordinator that does not know a partition may just be behind on the metadata.</summary>
    private bool IsTransient(ErrorCode error, SharePartitionKey key) =>
        error is ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator
            or ErrorCode.NetworkException or ErrorCode.RequestTimedOut
        || (error == ErrorCode.UnknownTopicOrPartition && image().Topics.Partition(key.TopicId, key.Partition) is not null);

    private ShareStateResult Conclude(ShareStateOperation operation, ShareStateResult result)
    {
        if (result.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            Warn(operation, "The brokers' principal needs ClusterAction on the cluster.");
        }

        return result;
    }

    private ShareStateResult Abandon(ShareStateOperation operation, string cause)
    {
        metrics.OnAbandoned();
        Warn(operation, cause);
        return new(ErrorCode.CoordinatorNotAvailable, cause);
    }

    private void Warn(ShareStateOperation operation, string cause, Exception? failure = null)
    {
        if (_warnings.TryPass())
        {
            LogFailed(logger, failure, operation.Key, cause);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The state of share partition {Key} is unavailable: {Cause} Further failures are not logged for a minute")]
    private static partial void LogFailed(ILogger logger, Exception? failure, SharePartitionKey key, string cause);
}
