using System.Collections.Concurrent;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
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
    QueueServiceOptions queue, RecordAttempts<TKey, TValue> handler, FailureTopics topics, QueueWatch watch, HandlingContext context)
    : IAsyncDisposable
{
    // Stopping at a refused dead letter would cost the record a delivery at every restart, until the group gives up on it.
    private readonly FailureWriter? _writer = queue.DeadLetters ? new(topics, context) { RetriesRefusals = true } : null;
    private readonly ConcurrentDictionary<Task, string> _overdue = [];
    private int _deadLetterAfter = queue.DeadLetterAfter;

    /// <summary>Null unless handlers still run after their records were settled.</summary>
    public Trouble? Trouble => _overdue.Values is { Count: > 0 } records
        ? new($"waits for {records.Count} of its {queue.Concurrency} handlers, which were cancelled but have not returned, such as that of {records.First()}")
        : null;

    /// <summary>Called once, before the first delivery.</summary>
    public async Task StartAsync(CancellationToken stopping)
    {
        if (_writer is null)
        {
            return;
        }

        await _writer.CreateTopicsAsync(stopping).ConfigureAwait(false);
        if (await DeliveryLimitAsync(_writer.CreateAdmin(), stopping).ConfigureAwait(false) is not { } limit || limit > _deadLetterAfter)
        {
            return;
        }

        QueueLog.NoSpareDelivery(context.Logger, context.Group, limit);
        if (limit < _deadLetterAfter)
        {
            ConsumerServiceLog.DeliveryLimitIsLower(context.Logger, context.Group, limit, _deadLetterAfter);
            _deadLetterAfter = limit;
        }
    }

    /// <summary>An exception stops the service.</summary>
    public async Task ProcessAsync(Delivery<byte[]?, byte[]?> delivery, CancellationToken stopping)
    {
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(delivery.LockLost, context.Abort);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(interrupted.Token, stopping);
        using var handling = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Time);
        using CancellationTokenRegistration link = interrupted.Token.Register(handling.Cancel);
        ConsumerRecord<byte[]?, byte[]?> original = topics.Original(delivery.Record);
        // On another thread, so that a handler that blocks times out too.
        Task<RecordFailure?> attempt = FailureOfEarlier(delivery) is { } earlier ? Task.FromResult<RecordFailure?>(earlier) : Task.Run(
            () => handler.AttemptAsync(original, () => handling.CancelAfter(queue.HandlerTimeout), leaving.Token, handling.Token), CancellationToken.None);
        try
        {
            await watch.WatchHandlerAsync(original, EndOfAsync(attempt, handling.Token)).ConfigureAwait(false);

            RecordFailure? failure = handling.IsCancellationRequested && !interrupted.IsCancellationRequested
                ? new(new TimeoutException($"The handler has not finished within the HandlerTimeout of {queue.HandlerTimeout}."), IsUnreadable: false)
                : await attempt.ConfigureAwait(false);
            if (failure is null)
            {
                // A handler may return early because its token is cancelled.
                interrupted.Token.ThrowIfCancellationRequested();
                delivery.Accept();
                watch.OnProgress();
            }
            else
            {
                await OnFailureAsync(delivery, original, failure, leaving.Token, stopping).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (interrupted.IsCancellationRequested || (e is OperationCanceledException && stopping.IsCancellationRequested))
        {
            ConsumerServiceLog.Interrupted(context.Logger, e, original.TopicPartition, original.Offset);
            delivery.Release();
        }

        // A handler that has timed out counts against the concurrency until it returns.
        if (!attempt.IsCompleted)
        {
            _overdue[attempt] = $"{original.TopicPartition} at offset {original.Offset}";
            await EndOfAsync(attempt, stopping).ConfigureAwait(false);
            _overdue.TryRemove(attempt, out _);
        }
    }

    public ValueTask DisposeAsync() => _writer?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static async Task EndOfAsync(Task attempt, CancellationToken cancellation) =>
        await attempt.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>A record that kills its process never gets as far as a failure, so its count has to decide.</summary>
    private RecordFailure? FailureOfEarlier(Delivery<byte[]?, byte[]?> delivery)
    {
        if (_writer is null || delivery.DeliveryCount <= _deadLetterAfter)
        {
            return null;
        }

        string message = $"The record was delivered {delivery.DeliveryCount - 1} times without being finished. "
            + "The service has crashed, was stopped, or has lost the record's lock.";
        return new RecordFailure(new InvalidOperationException(message), IsUnreadable: false);
    }

    /// <summary>Null if the service may not read the group's settings, or the brokers do not report that one. Disposes the client.</summary>
    private async Task<int?> DeliveryLimitAsync(AdminClient admin, CancellationToken stopping)
    {
        await using (admin.ConfigureAwait(false))
        {
            var group = ConfigResource.Group(context.Group);
            var described = (await admin.DescribeConfigsAsync([group], cancellation: stopping).ConfigureAwait(false))[group];
            if (described.IsSuccess && int.TryParse(described.Value.Find("share.delivery.count.limit")?.Value, CultureInfo.InvariantCulture, out int limit))
            {
                return limit;
            }

            ConsumerServiceLog.DeliveryLimitUnknown(context.Logger, context.Group, described.Error?.Message ?? "The broker does not report it.");
            return null;
        }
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

        bool isWorthRetrying = context.Service.IsWorthRetrying(failure.Exception);
        int attempts = topics.EarlierAttempts(delivery.Record) + delivery.DeliveryCount;
        if (_writer is not null && (!isWorthRetrying || delivery.DeliveryCount >= _deadLetterAfter))
        {
            string target = topics.DeadLetterTopicOf(original.Topic);
            // Goes on if the lock is lost, because this may be the record's last delivery.
            await _writer.WriteAsync(target, original, failure, attempts, stopping, context.Abort).ConfigureAwait(false);
            context.Outcomes.Moved(original, failure, attempts, target, isDeadLetter: true);
            // Rejecting it would make a second dead letter if the group has a topic for them.
            delivery.Accept();
            watch.OnProgress();
        }
        else if (!isWorthRetrying)
        {
            context.Outcomes.Rejected(original, failure, attempts);
            delivery.Reject();
            watch.OnProgress();
        }
        else if (_writer is null && await watch.IsLastDeliveryAsync(delivery.DeliveryCount, leaving).ConfigureAwait(false))
        {
            QueueLog.Exhausted(context.Logger, failure.Exception, delivery.DeliveryCount, original.TopicPartition, original.Offset);
            context.Outcomes.Skipped(original.TopicPartition, original.Offset, original.Offset, 1, SkipReason.Exhausted);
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
