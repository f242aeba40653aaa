using System.Runtime.ExceptionServices;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>
/// Takes one record through deserialization and its handler. If it fails its last retry in place, it moves to the next retry topic or to the dead letters.
/// Thread-safe.
/// </summary>
internal sealed class RecordProcessor<TKey, TValue>(RecordAttempts<TKey, TValue> handler, FailureTopics topics, FailureWriter? writer, ServiceContext context)
    : IRecordProcessor
{
    public Task StartAsync(CancellationToken stopping) => writer?.CreateTopicsAsync(stopping) ?? Task.CompletedTask;

    public async Task<AttemptResult> ProcessAsync(Delivery delivery)
    {
        ConsumerRecord<byte[]?, byte[]?> original = topics.Original(delivery.Record);
        try
        {
            RecordFailure? failure = await AttemptAsync().ConfigureAwait(false);
            if (context.Outages.Include(failure?.Exception))
            {
                failure = await context.OutlastOutageAsync(original, failure, AttemptAsync, delivery.Leaving).ConfigureAwait(false);
            }

            if (failure is null)
            {
                context.Progress.OnSucceeded(original.Topic);
                return AttemptResult.Finished;
            }

            delivery.Failures++;
            bool isWorthRetrying = context.Service.IsWorthRetrying(failure.Exception);
            int attempts = topics.EarlierAttempts(delivery.Record) + delivery.Failures;
            if (!isWorthRetrying || delivery.Failures > context.Service.Retries)
            {
                // From here on the record waits for the write, which reports itself.
                delivery.Retrying = null;
                await MoveAsync(delivery, original, failure, attempts, isWorthRetrying).ConfigureAwait(false);
                return AttemptResult.Finished;
            }

            context.Outcomes.RetriedInPlace(original, failure, attempts, context.Service.PauseAfter(delivery.Failures));
            delivery.Retrying = new($"has failed {delivery.Failures} times in a row at {original.TopicPartition}@{original.Offset}", failure.Exception);
            return AttemptResult.Retry;
        }
        catch (Exception e)
            when (delivery.Cancellation.IsCancellationRequested || (e is OperationCanceledException && delivery.Leaving.IsCancellationRequested))
        {
            ConsumerServiceLog.Interrupted(context.Logger, e, original.TopicPartition, original.Offset);
            return AttemptResult.Interrupted;
        }

        Task<RecordFailure?> AttemptAsync() => handler.AttemptAsync(original, onHandling: null, delivery.Leaving, delivery.Cancellation);
    }

    public ValueTask DisposeAsync() => writer?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task MoveAsync(Delivery delivery, ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, bool isWorthRetrying)
    {
        if (writer is null)
        {
            ConsumerServiceLog.RecordFailed(context.Logger, failure.Exception, attempts, original.TopicPartition, original.Offset);
            ExceptionDispatchInfo.Throw(failure is { IsUnreadable: true, Exception: RecordDeserializationException unreadable }
                ? context.StopAt(unreadable, $"set {nameof(ConsumerServiceOptions.DeadLetters)}")
                : failure.Exception);
        }

        await writer.PrepareAsync(original.Topic, delivery.Leaving).ConfigureAwait(false);
        string? retryTopic = isWorthRetrying ? topics.RetryTopicAfter(delivery.Record.Topic) : null;
        string target = retryTopic ?? topics.DeadLetterTopicOf(original.Topic);
        await writer.WriteAsync(target, original, failure, attempts, delivery.Leaving, delivery.Cancellation).ConfigureAwait(false);
        context.Progress.OnFailed(original, failure.Exception);
        context.Outcomes.Moved(original, failure, attempts, target, isDeadLetter: retryTopic is null);
    }
}
