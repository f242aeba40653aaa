using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Sharing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>Runs the handler of one delivery, and settles it by the outcome. Thread-safe.</summary>
internal sealed class DeliveryProcessor<TKey, TValue>(
    QueueServiceOptions queue, RecordAttempts<TKey, TValue> handler, FailureTopics topics, HandlingContext context) : IAsyncDisposable
{
    private readonly FailureWriter? _writer = queue.DeadLetters ? new(topics, context) : null;

    /// <summary>Called once, before the first delivery.</summary>
    public Task StartAsync(CancellationToken stopping) => _writer?.CreateTopicsAsync(stopping) ?? Task.CompletedTask;

    /// <summary>An exception stops the service.</summary>
    public async Task ProcessAsync(Delivery<byte[]?, byte[]?> delivery, CancellationToken stopping)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(delivery.LockLost, context.Abort);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(cancellation.Token, stopping);
        ConsumerRecord<byte[]?, byte[]?> original = topics.Original(delivery.Record);
        try
        {
            if (await handler.AttemptAsync(original, leaving.Token, cancellation.Token).ConfigureAwait(false) is { } failure)
            {
                await OnFailureAsync(delivery, original, failure, leaving.Token, cancellation.Token).ConfigureAwait(false);
            }
            else
            {
                delivery.Accept();
            }
        }
        catch (Exception e) when (cancellation.IsCancellationRequested || (e is OperationCanceledException && leaving.IsCancellationRequested))
        {
            ConsumerServiceLog.Interrupted(context.Logger, e, original.TopicPartition, original.Offset);
            delivery.Release();
        }
    }

    public ValueTask DisposeAsync() => _writer?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task OnFailureAsync(
        Delivery<byte[]?, byte[]?> delivery,
        ConsumerRecord<byte[]?, byte[]?> original,
        RecordFailure failure,
        CancellationToken leaving,
        CancellationToken cancellation)
    {
        bool isWorthRetrying = context.Service.IsWorthRetrying(failure.Exception);
        int attempts = topics.EarlierAttempts(delivery.Record) + delivery.DeliveryCount;
        if (_writer is not null && (!isWorthRetrying || delivery.DeliveryCount >= queue.DeadLetterAfter))
        {
            string target = topics.DeadLetterTopicOf(original.Topic);
            await _writer.WriteAsync(target, original, failure, attempts, leaving, cancellation).ConfigureAwait(false);
            ConsumerServiceLog.RecordMoved(context.Logger, LogLevel.Error, failure.Exception, attempts, original.TopicPartition, original.Offset, target);
            // Rejecting it would make a second dead letter if the group has a topic for them.
            delivery.Accept();
        }
        else if (!isWorthRetrying)
        {
            ConsumerServiceLog.RecordRejected(context.Logger, failure.Exception, attempts, original.TopicPartition, original.Offset);
            delivery.Reject();
        }
        else
        {
            TimeSpan pause = context.Service.PauseAfter(delivery.DeliveryCount);
            ConsumerServiceLog.RecordReleased(context.Logger, failure.Exception, attempts, original.TopicPartition, original.Offset, pause);
            await Task.Delay(pause, context.Time, leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delivery.Release();
        }
    }
}
