using System.Runtime.ExceptionServices;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>
/// Takes one record through deserialization, its handler and its retries in place. If it still fails, it moves to the next retry topic or to the dead letters.
/// Thread-safe.
/// </summary>
internal sealed class RecordProcessor<TKey, TValue>(RecordAttempts<TKey, TValue> handler, FailureTopics topics, FailureWriter? writer, ServiceContext context)
    : IRecordProcessor
{
    public Task StartAsync(CancellationToken stopping) => writer?.CreateTopicsAsync(stopping) ?? Task.CompletedTask;

    public async Task<bool> ProcessAsync(Delivery delivery)
    {
        ConsumerRecord<byte[]?, byte[]?> original = topics.Original(delivery.Record);
        Task<RecordFailure?> AttemptAsync() => handler.AttemptAsync(original, onHandling: null, delivery.Leaving, delivery.Cancellation);
        try
        {
            for (int attempt = 1; await AttemptAsync().ConfigureAwait(false) is { } failure; attempt++)
            {
                bool isWorthRetrying = context.Service.IsWorthRetrying(failure.Exception);
                int attempts = topics.EarlierAttempts(delivery.Record) + attempt;
                if (!isWorthRetrying || attempt > context.Service.Retries)
                {
                    await MoveAsync(delivery, original, failure, attempts, isWorthRetrying).ConfigureAwait(false);
                    break;
                }

                TimeSpan pause = context.Service.PauseAfter(attempt);
                context.Outcomes.RetriedInPlace(original, failure, attempts, pause);
                delivery.Retrying = new($"has failed {attempt} times in a row at {original.TopicPartition}@{original.Offset}", failure.Exception);
                await Task.Delay(pause, context.Time, delivery.Leaving).ConfigureAwait(false);
            }

            return true;
        }
        catch (Exception e)
            when (delivery.Cancellation.IsCancellationRequested || (e is OperationCanceledException && delivery.Leaving.IsCancellationRequested))
        {
            ConsumerServiceLog.Interrupted(context.Logger, e, original.TopicPartition, original.Offset);
            return false;
        }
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

        string? retryTopic = isWorthRetrying ? topics.RetryTopicAfter(delivery.Record.Topic) : null;
        string target = retryTopic ?? topics.DeadLetterTopicOf(original.Topic);
        await writer.WriteAsync(target, original, failure, attempts, delivery.Leaving, delivery.Cancellation).ConfigureAwait(false);
        context.Outcomes.Moved(original, failure, attempts, target, isDeadLetter: retryTopic is null);
    }
}
