using System.Collections.Immutable;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Transactions;
using Barnabas.Client.Records;

namespace Barnabas.Client.Producing;

/// <summary>Sends records. Implemented by <see cref="KafkaProducer{TKey, TValue}"/>, and by test doubles. Thread-safe.</summary>
public interface IKafkaProducer<TKey, TValue> : ITransactionalProducer, IAsyncDisposable, IDisposable
{
    /// <summary>
    /// Like <see cref="IAsyncDisposable.DisposeAsync"/>, for callers that cannot await it: blocks until the remaining records are sent.
    /// </summary>
    void IDisposable.Dispose() => Blocking.Dispose(this);

    /// <summary>
    /// Sends a record. The task completes when the brokers have acknowledged it, as <c>acks</c> demands.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Records to one partition are written in the order of the calls, so there is no need to await one before sending
    /// the next.
    /// </para>
    /// <para>
    /// A record waits for metadata and for room in <c>buffer.memory</c> for up to <c>max.block.ms</c>. If the records
    /// that wait already take as much as <c>buffer.memory</c>, which only happens to callers that do not await their
    /// sends, the call itself blocks for up to that time.
    /// </para>
    /// </remarks>
    /// <param name="record">Must not be changed before the task completes.</param>
    /// <param name="cancellation">If the record is not in the buffer yet, it is not sent; otherwise only the wait ends.</param>
    /// <exception cref="KafkaTimeoutException">
    /// Metadata or memory was not available in time, or the record was not delivered within <c>delivery.timeout.ms</c>.
    /// </exception>
    /// <exception cref="KafkaException">
    /// The broker rejected the record, the record is too large or has a negative timestamp, or the producer is closed.
    /// </exception>
    Task<RecordMetadata> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default);

    /// <summary>
    /// Buffers a record and returns. This is the cheapest way to send: in steady state it allocates nothing. Either the
    /// call throws, or the callback is called once.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The call blocks for up to <c>max.block.ms</c> if the topic's metadata is missing, if the buffer is full, or if
    /// an asynchronous serializer has to wait, for example at a schema's first use. If no metadata comes, the call
    /// throws, with or without a callback. Use <see cref="SendAsync"/> where a caller must not block.
    /// </para>
    /// <para>
    /// Inside a callback of the same producer, the record waits without its caller. So does a record that would block
    /// more than 256 threads of the pool for metadata, except in a transaction. If such a record fails, the failure
    /// goes to its callback, and a hosted service treats it as an exception of the handler that has sent it.
    /// </para>
    /// </remarks>
    /// <param name="record">Must not be changed before the call returns.</param>
    /// <param name="callback">
    /// Receives the outcome, in the order of the sends to a partition. Without a callback, the next <see cref="FlushAsync"/> or
    /// the closing throws a failure. In a hosted service's handler, the service waits for the record, and treats its failure as
    /// an exception of that handler.
    /// </param>
    /// <exception cref="KafkaException">As for <see cref="SendAsync"/>, if the record fails before the call returns.</exception>
    void Send(ProducerRecord<TKey, TValue> record, DeliveryCallback? callback = null);

    /// <summary>Sends all buffered records without lingering. Completes when every earlier send has succeeded or failed.</summary>
    /// <exception cref="KafkaException">
    /// A record without a callback has failed since the last flush. In a transaction, the commit throws instead.
    /// </exception>
    Task FlushAsync(CancellationToken cancellation = default);

    /// <summary>Returns a topic's partitions from the metadata; waits for the metadata for up to <c>max.block.ms</c>.</summary>
    /// <exception cref="KafkaException">The topic does not exist, or the client is not authorized to see it.</exception>
    Task<ImmutableArray<PartitionView>> PartitionsForAsync(string topic, CancellationToken cancellation = default);

    /// <summary>
    /// Accepts no more records, sends the remaining ones, and closes the producer. Records that are not delivered in time fail.
    /// <see cref="IAsyncDisposable.DisposeAsync"/> does the same without a timeout.
    /// </summary>
    /// <exception cref="KafkaException">As for <see cref="FlushAsync"/>. The producer is closed all the same.</exception>
    Task CloseAsync(TimeSpan timeout);
}
