using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;

namespace Barnabas.Client.Hosting.Consuming.Handling;

/// <summary>Makes one attempt at a record: deserializes it, and runs its handler. Thread-safe.</summary>
internal sealed class RecordAttempts<TKey, TValue>(HandlerTable<TKey, TValue> handlers, RecordDeserializer<TKey, TValue> deserializer, HandlingContext context)
{
    public bool HasInbox => handlers.Inbox is not null;

    /// <summary>Returns null on success. The exception of a cancelled handler is passed on, because the record is not to blame for it.</summary>
    /// <param name="original">The record as it was in the application's topic.</param>
    /// <param name="onHandling">Called just before the handler.</param>
    /// <param name="leaving">Ends the wait for a schema registry.</param>
    /// <param name="cancellation">The handler's token.</param>
    public async Task<RecordFailure?> AttemptAsync(
        ConsumerRecord<byte[]?, byte[]?> original, Action? onHandling, CancellationToken leaving, CancellationToken cancellation)
    {
        ConsumerRecord<TKey, TValue>? record = null;
        try
        {
            var reading = deserializer.DeserializeAsync(original);
            record = reading.IsCompletedSuccessfully ? reading.Result : await AwaitRecordAsync(reading.AsTask(), original, leaving).ConfigureAwait(false);
            onHandling?.Invoke();
            await (context.Telemetry.IsEnabled ? HandleInSpanAsync(record, original, cancellation) : handlers.HandleAsync(record, original, context, cancellation))
                .ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested && (record is not null || failure is RecordDeserializationException))
        {
            bool isSkipped = record is null && handlers.Types.TrySkip((RecordDeserializationException)failure, context);
            return isSkipped ? null : new RecordFailure(failure, IsUnreadable: record is null);
        }
    }

    /// <summary>An outage of the schema registry or a lack of memory does not count as an attempt, or good records would become dead letters.</summary>
    private async Task<ConsumerRecord<TKey, TValue>> AwaitRecordAsync(
        Task<ConsumerRecord<TKey, TValue>> first, ConsumerRecord<byte[]?, byte[]?> original, CancellationToken leaving)
    {
        Task<ConsumerRecord<TKey, TValue>>? reading = null;
        await context.RetryAsync(
            "deserialize a record",
            () => (reading = reading is null ? first : deserializer.DeserializeAsync(original).AsTask()).WaitAsync(leaving),
            leaving,
            static failure => failure is SchemaRegistryUnavailableException or DeserializerMemoryException).ConfigureAwait(false);
        return await reading!.ConfigureAwait(false);
    }

    private Task HandleInSpanAsync(ConsumerRecord<TKey, TValue> record, ConsumerRecord<byte[]?, byte[]?> original, CancellationToken cancellation) =>
        context.Telemetry.RunAsync<TKey, TValue>(new([record]), () => handlers.HandleAsync(record, original, context, cancellation), parent: record);
}
