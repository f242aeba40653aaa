using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>
/// Runs handlers of single records within the batch of a transaction. A failure aborts the transaction, so a retry repeats the batch. Stateless.
/// </summary>
internal sealed class RecordByRecordHandler<TKey, TValue>(HandlerTable<TKey, TValue> handlers, ServiceContext context) : IBatchHandler<TKey, TValue>
{
    public async Task HandleAsync(ConsumerRecords<TKey, TValue> records, CancellationToken cancellation)
    {
        foreach (ConsumerRecord<TKey, TValue> record in records)
        {
            cancellation.ThrowIfCancellationRequested();
            TableTransaction.Current?.BeginCall(record.TopicPartition);
            await handlers.HandleAsync(record, bytes: null, context, cancellation).ConfigureAwait(false);
        }
    }

    public ValueTask<AfterFailure> OnFailureAsync(ConsumerRecords<TKey, TValue> records, Exception failure, int attempt, CancellationToken cancellation) =>
        new(Answer(failure, attempt));

    public ValueTask<AfterFailure> OnUnreadableAsync(RecordDeserializationException failure, int attempt, CancellationToken cancellation) =>
        new(handlers.Types.TrySkip(failure, context) ? AfterFailure.Skip : Answer(failure, attempt));

    private AfterFailure Answer(Exception failure, int attempt) =>
        attempt <= context.Service.Retries && context.Service.IsWorthRetrying(failure) ? AfterFailure.Retry : AfterFailure.Stop;
}
