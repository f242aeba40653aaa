using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Consuming.Batches;

/// <summary>The dead letters of an exactly-once service. They take the records that its handler asks to skip.</summary>
internal interface IDeadLetteringHandler<TKey, TValue> : IBatchHandler<TKey, TValue>, IAsyncDisposable
{
    Task StartAsync(CancellationToken stopping);

    /// <param name="record">The record that has failed for good.</param>
    /// <param name="failure">Its last failure.</param>
    /// <param name="attempts">The number of its failures.</param>
    /// <param name="inTransaction">Runs the write in a transaction that commits the record's offset.</param>
    Task MoveAsync(ConsumerRecord<TKey, TValue> record, Exception failure, int attempts, Func<Func<Task>, Task> inTransaction);
}
