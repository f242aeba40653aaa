using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Sharing;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Runs the handler of one delivery, and settles it by the outcome. The lock renews itself until then, so that waiting for a schema registry
/// does not use up the record's deliveries. Thread-safe.
/// </summary>
internal sealed class DeliveryProcessor<TKey, TValue>(
    QueueServiceOptions queue,
    RecordAttempts<TKey, TValue> handler,
    FailureTopics topics,
    FailedJobs failed,
    QueueWatch watch,
    HandlingContext context)
{
    /// <summary>Outlasts the usual command timeout of 30 seconds, because some drivers cannot cancel a statement.</summary>
    private static readonly TimeSpan MaxInboxDelay = TimeSpan.FromSeconds(30) + (2 * IInbox.MaxProbeTime);

    private readonly QueuePause _pause = context.Pause!;

    /// <summary>Completes when the worker may take another job. An exception stops the service.</summary>
    public async Task ProcessAsync(Delivery<byte[]?, byte[]?> delivery, CancellationToken stopping)
    {
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(delivery.LockLost, context.Abort);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(interrupted.Token, stopping);
        ConsumerRecord<byte[]?, byte[]?> original = topics.Original(delivery.Record);
        var job = new Job(delivery, original);
        Task running = Task.CompletedTask;
        RecordFailure? failure = null;
        try
        {
            failure = await failed.FailureOfEarlierAsync(delivery).ConfigureAwait(false);
            if (failure is null)
            {
                failure = await AttemptAsync().ConfigureAwait(false);
                if (context.Outages.Include(failure?.Exception))
                {
                    failure = await PauseAsync(job, failure, AttemptAsync, leaving.Token).ConfigureAwait(false);
                }

                _pause.OnAttempted(stopping);
            }

            if (failure is null)
            {
                delivery.Accept();
                context.Progress.OnSucceeded(original.Topic);
                failed.OnSucceeded(delivery);
            }
        }
        catch (Exception e) when (interrupted.IsCancellationRequested || (e is OperationCanceledException && stopping.IsCancellationRequested))
        {
            failure = null;
            await failed.OnInterruptedAsync(job, e).ConfigureAwait(false);
        }

        if (failure is not null)
        {
            TimeSpan rest = await failed.OnFailedAsync(job, failure, stopping).ConfigureAwait(false);
            await Task.Delay(rest, context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await AwaitOverdueAsync(running, original, stopping).ConfigureAwait(false);

        async Task<RecordFailure?> AttemptAsync()
        {
            if (!running.IsCompleted)
            {
                await AwaitOverdueAsync(running, original, leaving.Token).ConfigureAwait(false);
                leaving.Token.ThrowIfCancellationRequested();
            }

            using var handling = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Time);
            using CancellationTokenRegistration link = interrupted.Token.Register(handling.Cancel);
            CancellationToken cancellation = handling.Token;

            // On another thread, so that a handler that blocks times out too.
            Task<RecordFailure?> attempt = Task.Run(
                () => handler.AttemptAsync(original, () => handling.CancelAfter(queue.HandlerTimeout), leaving.Token, cancellation),
                CancellationToken.None);
            running = attempt;
            await watch.WatchHandlerAsync(original, EndOfAsync(attempt, cancellation)).ConfigureAwait(false);
            return handling.IsCancellationRequested && !interrupted.IsCancellationRequested
                ? await FailureOfOverdueAsync(attempt, interrupted.Token).ConfigureAwait(false)
                : await attempt.ConfigureAwait(false);
        }
    }

    private static async Task EndOfAsync(Task attempt, CancellationToken cancellation) =>
        await attempt.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>An inbox needs a moment to tell whether its database has held up the attempt.</summary>
    private async Task<RecordFailure> FailureOfOverdueAsync(Task attempt, CancellationToken cancellation)
    {
        Exception? cause = null;
        if (handler.HasInbox)
        {
            await attempt.WaitAsync(MaxInboxDelay, context.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            cause = attempt.Exception?.InnerException;
        }

        string message = $"The handler has not finished within the HandlerTimeout of {queue.HandlerTimeout}.";
        return new RecordFailure(new TimeoutException(message, cause), IsUnreadable: false);
    }

    /// <summary>Keeps the job until an attempt ends without an outage, and returns that attempt's outcome.</summary>
    private async Task<RecordFailure?> PauseAsync(Job job, RecordFailure? failure, Func<Task<RecordFailure?>> attempt, CancellationToken leaving)
    {
        _pause.Begin();
        try
        {
            if (!await job.AnnouncePauseAsync(leaving).ConfigureAwait(false))
            {
                await failed.OnPausedWithoutBrokerAsync(job, leaving).ConfigureAwait(false);
            }

            return await context.OutlastOutageAsync(job.Original, failure, attempt, leaving).ConfigureAwait(false);
        }
        finally
        {
            _pause.End(leaving.IsCancellationRequested);
        }
    }

    /// <summary>A handler that has timed out counts against the concurrency until it returns.</summary>
    private async Task AwaitOverdueAsync(Task attempt, ConsumerRecord<byte[]?, byte[]?> record, CancellationToken cancellation)
    {
        if (!attempt.IsCompleted)
        {
            using Waits.Call wait = context.Waits.Begin($"end the cancelled handler of {record.TopicPartition} at offset {record.Offset}");
            await EndOfAsync(attempt, cancellation).ConfigureAwait(false);
        }
    }
}
