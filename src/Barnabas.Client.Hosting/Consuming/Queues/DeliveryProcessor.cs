using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Sharing;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Runs the handler of one delivery, and settles it by the outcome. The lock renews itself until then, so that waiting for a schema registry or a dead-letter
/// topic does not use up the record's deliveries. Thread-safe.
/// </summary>
internal sealed class DeliveryProcessor<TKey, TValue>(
    QueueServiceOptions queue,
    RecordAttempts<TKey, TValue> handler,
    FailureTopics topics,
    QueueDeadLetters letters,
    QueueWatch watch,
    HandlingContext context)
{
    /// <summary>Outlasts the usual command timeout of 30 seconds, because some drivers cannot cancel a statement.</summary>
    private static readonly TimeSpan MaxInboxDelay = TimeSpan.FromSeconds(30) + (2 * IInbox.MaxProbeTime);

    private readonly QueuePause _pause = context.Pause!;

    /// <summary>An exception stops the service.</summary>
    public async Task ProcessAsync(Delivery<byte[]?, byte[]?> delivery, CancellationToken stopping)
    {
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(delivery.LockLost, context.Abort);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(interrupted.Token, stopping);
        ConsumerRecord<byte[]?, byte[]?> original = topics.Original(delivery.Record);
        Task running = Task.CompletedTask;
        try
        {
            RecordFailure? failure = await FailureOfEarlierAsync(delivery, leaving.Token).ConfigureAwait(false);
            if (failure is null)
            {
                failure = await AttemptAsync().ConfigureAwait(false);
                if (context.Outages.Include(failure?.Exception))
                {
                    failure = await PauseAsync(delivery, original, failure, AttemptAsync, leaving.Token).ConfigureAwait(false);
                }

                _pause.OnAttempted(stopping);
            }

            if (failure is null)
            {
                delivery.Accept();
                context.Progress.OnSucceeded(original.Topic);
            }
            else
            {
                await OnFailureAsync(delivery, original, failure, leaving.Token, stopping).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (interrupted.IsCancellationRequested || (e is OperationCanceledException && stopping.IsCancellationRequested))
        {
            ConsumerServiceLog.Interrupted(context.Logger, e, original.TopicPartition, original.Offset);

            // A release would count. The broker takes the job back when its lock or the session ends.
            if (!_pause.IsOn || !delivery.IsFreeInPause)
            {
                delivery.Release();
                await ReportIfLastAsync(delivery, original, e).ConfigureAwait(false);
            }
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
    private async Task<RecordFailure?> PauseAsync(
        Delivery<byte[]?, byte[]?> delivery,
        ConsumerRecord<byte[]?, byte[]?> original,
        RecordFailure? failure,
        Func<Task<RecordFailure?>> attempt,
        CancellationToken leaving)
    {
        _pause.Begin();
        try
        {
            if (delivery.IsFreeInPause)
            {
                // The renewal carries the pause, so the broker knows of it before the log or a health check causes a restart.
                await delivery.RenewAsync(leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else if (!letters.IsOn && await watch.IsLastDeliveryAsync(delivery.DeliveryCount, leaving).ConfigureAwait(false))
            {
                QueueLog.PausedInLastDelivery(context.Logger, original.TopicPartition, original.Offset);
            }

            return await context.OutlastOutageAsync(original, failure, attempt, leaving).ConfigureAwait(false);
        }
        finally
        {
            _pause.End(leaving.IsCancellationRequested);
        }
    }

    /// <summary>Outside a pause, a stop or a lost lock costs a delivery like a failure does.</summary>
    private async Task ReportIfLastAsync(Delivery<byte[]?, byte[]?> delivery, ConsumerRecord<byte[]?, byte[]?> original, Exception cause)
    {
        if (!delivery.IsKept && await watch.IsLastDeliveryAsync(delivery.DeliveryCount, context.Abort).ConfigureAwait(false))
        {
            ReportExhausted(delivery, original, cause);
        }
    }

    private void ReportExhausted(Delivery<byte[]?, byte[]?> delivery, ConsumerRecord<byte[]?, byte[]?> original, Exception cause)
    {
        QueueLog.Exhausted(context.Logger, cause, delivery.DeliveryCount, original.TopicPartition, original.Offset);
        context.Outcomes.Skipped(original.TopicPartition, original.Offset, original.Offset, 1, SkipReason.Exhausted);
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

    /// <summary>
    /// A record that kills its process never gets as far as a failure, so its count has to decide. Stops and lost locks raise
    /// the count too, so only the group's last delivery is spent on that. If the limit is unknown, any may be the last.
    /// </summary>
    private async Task<RecordFailure?> FailureOfEarlierAsync(Delivery<byte[]?, byte[]?> delivery, CancellationToken leaving)
    {
        if (!letters.IsOn || delivery.DeliveryCount == 1)
        {
            return null;
        }

        int? limit = await watch.DeliveryLimitAsync(leaving).ConfigureAwait(false);
        if (delivery.DeliveryCount <= letters.LastAttempt(limit) || delivery.DeliveryCount < limit)
        {
            return null;
        }

        string message = $"The record was delivered {delivery.DeliveryCount - 1} times without being finished. "
            + "The service has crashed, was stopped, or has lost the record's lock.";
        return new RecordFailure(new InvalidOperationException(message), IsUnreadable: false);
    }

    private async Task OnFailureAsync(
        Delivery<byte[]?, byte[]?> delivery,
        ConsumerRecord<byte[]?, byte[]?> original,
        RecordFailure failure,
        CancellationToken leaving,
        CancellationToken stopping)
    {
        if (failure is { IsUnreadable: true, Exception: RecordDeserializationException unreadable })
        {
            failure = failure with { Exception = unreadable.WithRemedy("Check the service's deserializers, and the producer of the record.") };
        }

        context.Progress.OnFailed(original, failure.Exception);
        bool isWorthRetrying = context.Service.IsWorthRetrying(failure.Exception);
        int attempts = topics.EarlierAttempts(delivery.Record) + delivery.DeliveryCount;
        if (letters.IsOn
            && (!isWorthRetrying || delivery.DeliveryCount >= letters.LastAttempt(await watch.DeliveryLimitAsync(leaving).ConfigureAwait(false))))
        {
            await letters.WriteAsync(original, failure, attempts, stopping).ConfigureAwait(false);

            // Rejecting it would make a second dead letter if the group has a topic for them.
            delivery.Accept();
        }
        else if (!isWorthRetrying)
        {
            context.Outcomes.Rejected(original, failure, attempts);
            delivery.Reject();
        }
        else if (!letters.IsOn && await watch.IsLastDeliveryAsync(delivery.DeliveryCount, leaving).ConfigureAwait(false))
        {
            ReportExhausted(delivery, original, failure.Exception);
            await ReleaseAfterBackoffAsync(delivery, failure, leaving).ConfigureAwait(false);
        }
        else
        {
            context.Outcomes.Released(original, failure, attempts, context.Service.PauseAfter(delivery.DeliveryCount));
            await ReleaseAfterBackoffAsync(delivery, failure, leaving).ConfigureAwait(false);
        }
    }

    /// <summary>Also waits after a last delivery, so that an outage uses up the next records slowly.</summary>
    private async Task ReleaseAfterBackoffAsync(Delivery<byte[]?, byte[]?> delivery, RecordFailure failure, CancellationToken leaving)
    {
        TimeSpan backoff = context.Service.PauseAfter(delivery.DeliveryCount);
        watch.OnRetry($"{delivery.Record.TopicPartition}@{delivery.Record.Offset}", failure.Exception, backoff);
        await Task.Delay(backoff, context.Time, leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        delivery.Release();
    }
}
