using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Producing.Transactions;

/// <summary>
/// The transaction API of a producer with a <c>transactional.id</c>: the records and offsets between begin and commit take effect together or not at all.
/// Consumers with <see cref="IsolationLevel.ReadCommitted"/> see only committed transactions. One transaction is open at a time. Thread-safe.
/// </summary>
public interface ITransactionalProducer
{
    /// <summary><c>transaction.timeout.ms</c>, which a hosted consumer keeps its batches within. Other implementations are taken to have the default.</summary>
    internal int TransactionTimeoutMs => new ProducerOptions().TransactionTimeoutMs;

    /// <summary>
    /// Call it once, before the first transaction. Completes or aborts any transaction that an earlier producer with the same <c>transactional.id</c> has left
    /// open, and fences that producer.
    /// </summary>
    /// <exception cref="InvalidOperationException">The producer has no <c>transactional.id</c>, or this was called before.</exception>
    /// <exception cref="KafkaTimeoutException">It took longer than <c>max.block.ms</c>; call it again.</exception>
    Task InitTransactionsAsync(CancellationToken cancellation = default) => throw Unsupported();

    /// <summary>Begins a transaction. Everything sent from now on belongs to it. <c>await using</c> aborts it unless it was committed.</summary>
    /// <exception cref="InvalidOperationException">A transaction is open, or <see cref="InitTransactionsAsync"/> was not called.</exception>
    /// <exception cref="KafkaException">The producer has failed permanently, for example because a newer one has its <c>transactional.id</c>.</exception>
    ProducerTransaction BeginTransaction() => throw Unsupported();

    /// <summary>
    /// Makes a consumer's offsets part of the transaction: the consumer's group advances to them only if the transaction commits. The consumer must not commit
    /// them itself (<c>enable.auto.commit=false</c>).
    /// </summary>
    /// <param name="offsets">The offset of the next record to read, for each partition.</param>
    /// <param name="group">The consumer's <see cref="IKafkaConsumer{TKey, TValue}.GroupMetadata"/>. If it has lost its partitions meanwhile, the transaction fails.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="KafkaException">The transaction has failed: abort it.</exception>
    Task SendOffsetsToTransactionAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation = default) =>
        throw Unsupported();

    /// <summary>Flushes the buffered records and commits.</summary>
    /// <exception cref="KafkaTimeoutException">It took longer than <c>max.block.ms</c>. The outcome is unknown: call it again to find out.</exception>
    /// <exception cref="KafkaException">A record was not delivered, or the transaction has failed otherwise: abort it. If <see cref="KafkaException.IsFatal"/>, close the producer.</exception>
    Task CommitTransactionAsync(CancellationToken cancellation = default) => throw Unsupported();

    /// <summary>Aborts everything sent since <see cref="BeginTransaction"/>. Records that are still buffered fail.</summary>
    /// <exception cref="KafkaTimeoutException">It took longer than <c>max.block.ms</c>; call it again.</exception>
    Task AbortTransactionAsync(CancellationToken cancellation = default) => throw Unsupported();

    private static NotSupportedException Unsupported() => new("This producer does not support transactions.");
}
