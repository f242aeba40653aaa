using System.ComponentModel;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>The earlier name of <see cref="IBatchHandler{TKey, TValue}"/>, which has the same members.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRecordHandler<TKey, TValue>
{
    /// <inheritdoc cref="IBatchHandler{TKey, TValue}.HandleAsync"/>
    Task HandleAsync(ConsumerRecords<TKey, TValue> records, CancellationToken cancellation);

    /// <inheritdoc cref="IBatchHandler{TKey, TValue}.OnFailureAsync"/>
    ValueTask<AfterFailure> OnFailureAsync(
        ConsumerRecords<TKey, TValue> records, Exception failure, int attempt, CancellationToken cancellation) =>
        new(AfterFailure.Stop);

    /// <inheritdoc cref="IBatchHandler{TKey, TValue}.OnUnreadableAsync"/>
    ValueTask<AfterFailure> OnUnreadableAsync(
        RecordDeserializationException failure, int attempt, CancellationToken cancellation) =>
        new(AfterFailure.Stop);
}
