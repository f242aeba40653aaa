using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>Runs an <see cref="IRecordHandler{TKey, TValue}"/> as a handler of batches.</summary>
internal sealed class RecordHandlerAdapter<TKey, TValue>(IRecordHandler<TKey, TValue> handler) : IBatchHandler<TKey, TValue>
{
    public Task HandleAsync(ConsumerRecords<TKey, TValue> records, CancellationToken cancellation) =>
        handler.HandleAsync(records, cancellation);

    public ValueTask<AfterFailure> OnFailureAsync(
        ConsumerRecords<TKey, TValue> records, Exception failure, int attempt, CancellationToken cancellation) =>
        handler.OnFailureAsync(records, failure, attempt, cancellation);

    public ValueTask<AfterFailure> OnUnreadableAsync(
        RecordDeserializationException failure, int attempt, CancellationToken cancellation) =>
        handler.OnUnreadableAsync(failure, attempt, cancellation);
}
