using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Batches;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Producing;
using Barnabas.Client.Tables.Writing;
using Record = Barnabas.Client.Consuming.ConsumerRecord<byte[]?, byte[]?>;
using RecordBatch = Barnabas.Client.Consuming.ConsumerRecords<byte[]?, byte[]?>;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>
/// Runs the handlers of an exactly-once service with dead letters. A failure aborts the batch, whose records then come one by
/// one. The dead letter gets a transaction of its own, so nothing that the failing handler has sent is committed.
/// </summary>
internal sealed class DeadLetteringHandler<TKey, TValue>(
    HandlerTable<TKey, TValue> handlers,
    RecordDeserializer<TKey, TValue> deserializer,
    FailureTopics topics,
    FailureWriter writer,
    ICopyingProducer producer,
    ServiceContext context) : IDeadLetteringHandler<byte[]?, byte[]?>
{
    public Task StartAsync(CancellationToken stopping) => writer.CreateTopicsAsync(stopping);

    public async Task HandleAsync(RecordBatch records, CancellationToken cancellation)
    {
        foreach (Record bytes in records)
        {
            cancellation.ThrowIfCancellationRequested();
            if (await ReadAsync(topics.Original(bytes)).ConfigureAwait(false) is { } record)
            {
                TableTransaction.Current?.BeginCall(record.TopicPartition, isRedriven: record.TopicPartition != bytes.TopicPartition);
                await handlers.HandleAsync(record, bytes: null, context, cancellation).ConfigureAwait(false);
            }
        }
    }

    public ValueTask<AfterFailure> OnFailureAsync(RecordBatch records, Exception failure, int attempt, CancellationToken cancellation)
    {
        if (records.Count > 1)
        {
            return new(AfterFailure.SkipFailingRecord);
        }

        bool retries = failure is SchemaRegistryUnavailableException or DeserializerMemoryException
            || (attempt <= context.Service.Retries && context.Service.IsWorthRetrying(failure));
        return new(retries ? AfterFailure.Retry : AfterFailure.Skip);
    }

    public async Task MoveAsync(Record record, Exception failure, int attempts, Func<Func<Task>, Task> inTransaction)
    {
        Record original = topics.Original(record);
        var cause = new RecordFailure(failure, IsUnreadable: failure is RecordDeserializationException);
        await writer.PrepareAsync(original.Topic, context.Abort).ConfigureAwait(false);
        string target = topics.DeadLetterTopicOf(original.Topic);
        attempts += topics.EarlierAttempts(record);
        await writer.WriteInTransactionAsync(producer, target, original, cause, attempts, inTransaction).ConfigureAwait(false);
        context.Outcomes.Moved(original, cause, attempts, target, isDeadLetter: true);
    }

    public ValueTask DisposeAsync() => writer.DisposeAsync();

    /// <summary>Null if the record is skipped.</summary>
    private async ValueTask<ConsumerRecord<TKey, TValue>?> ReadAsync(Record original)
    {
        try
        {
            return await deserializer.DeserializeAsync(original).ConfigureAwait(false);
        }
        catch (RecordDeserializationException failure) when (handlers.Types.TrySkip(failure, context))
        {
            return null;
        }
    }
}
