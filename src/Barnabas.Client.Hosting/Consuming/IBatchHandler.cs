using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>
/// Processes the records that a hosted consumer reads. Each batch gets a handler in a dependency injection scope of its own. The batch is committed after it
/// has been handled, so a record may be delivered again after a failure, but none is lost.
/// Add it with <see cref="ConsumerServiceBuilder{TKey, TValue}.HandleBatches{THandler}()"/>.
/// </summary>
public interface IBatchHandler<TKey, TValue>
{
    /// <summary>Processes a batch of records. They come from one or more partitions, and are in order within each.</summary>
    /// <param name="records">
    /// Between one and <c>max.poll.records</c> records. The first batches are small, and those of a slow handler stay small enough to be committed in time.
    /// </param>
    /// <param name="cancellation">
    /// Cancelled when the host's shutdown timeout expires, not when the shutdown begins, so that the batch can be finished. Also cancelled shortly before the
    /// transaction of several records would time out; they are then delivered again in smaller batches. The same holds for
    /// <see cref="ConsumerServiceOptions.HandlerTimeout"/>, if <see cref="OnFailureAsync"/> asks for a retry.
    /// </param>
    Task HandleAsync(ConsumerRecords<TKey, TValue> records, CancellationToken cancellation);

    /// <summary>
    /// Decides what to do after <see cref="HandleAsync"/> has thrown, or a record that it sent in a transaction was refused. The default is to stop.
    /// </summary>
    /// <param name="records">The whole batch.</param>
    /// <param name="failure">The exception.</param>
    /// <param name="attempt">Number of consecutive failures, starting at 1.</param>
    /// <param name="cancellation">As for <see cref="HandleAsync"/>.</param>
    ValueTask<AfterFailure> OnFailureAsync(ConsumerRecords<TKey, TValue> records, Exception failure, int attempt, CancellationToken cancellation) =>
        new(AfterFailure.Stop);

    /// <summary>
    /// Decides what to do about a record whose key or value cannot be read. The default is to stop. A retry makes sense if the deserializer depends on another
    /// service.
    /// </summary>
    ValueTask<AfterFailure> OnUnreadableAsync(RecordDeserializationException failure, int attempt, CancellationToken cancellation) => new(AfterFailure.Stop);
}
