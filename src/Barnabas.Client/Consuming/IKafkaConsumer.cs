using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Reads records. A consumer serves one caller at a time; a second one gets an <see cref="InvalidOperationException"/>. Only <see cref="Wakeup"/>, storing
/// offsets and closing are allowed from other threads. Calls without a timeout parameter take at most <c>default.api.timeout.ms</c>.
/// </summary>
public interface IKafkaConsumer<TKey, TValue> : IAsyncDisposable, IDisposable
{
    /// <summary>The partitions that the consumer reads.</summary>
    IReadOnlySet<TopicPartition> Assignment { get; }

    /// <summary>The partitions for which <see cref="Pause"/> is in effect.</summary>
    IReadOnlySet<TopicPartition> Paused { get; }

    /// <summary>The topics that this consumer subscribes to.</summary>
    IReadOnlySet<string> Subscription { get; }

    /// <summary>
    /// This consumer's identity in its group, for a producer that commits its offsets in a transaction. It is that of the last membership: if that has ended,
    /// the group refuses the offsets, as it must.
    /// </summary>
    /// <exception cref="InvalidOperationException"><c>group.id</c> is not set.</exception>
    ConsumerGroupMetadata GroupMetadata { get; }

    /// <summary>Reads these topics as a member of the group. Replaces the previous subscription.</summary>
    /// <remarks>
    /// A topic that the new subscription drops returns no more records, even before its partitions are revoked.
    /// </remarks>
    void Subscribe(IReadOnlyCollection<string> topics, IConsumerRebalanceListener? listener = null);

    /// <summary>Reads all topics whose names match, including those created later. This client evaluates the pattern.</summary>
    void Subscribe(Regex pattern, IConsumerRebalanceListener? listener = null);

    /// <summary>Reads all topics whose names match a pattern (RE2) that the broker evaluates. Only in the consumer protocol.</summary>
    void SubscribeByBroker(string pattern, IConsumerRebalanceListener? listener = null);

    /// <summary>Reads exactly these partitions, without a group's assignment. Partitions that were assigned before keep their positions.</summary>
    void Assign(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Stops reading and leaves the group.</summary>
    Task UnsubscribeAsync(CancellationToken cancellation = default);

    /// <summary>
    /// Returns the records that are available, at most <c>max.poll.records</c>. If there are none, waits for some until the timeout, and then returns an empty
    /// collection.
    /// </summary>
    /// <remarks>
    /// If memory runs out in a deserializer, the poll throws a <see cref="KafkaException"/> that is not a
    /// <see cref="RecordDeserializationException"/>, and stays at the record. A hosted service retries such a record,
    /// and writes no dead letter.
    /// </remarks>
    /// <param name="timeout">The longest wait; <see cref="Timeout.InfiniteTimeSpan"/> for no limit.</param>
    /// <param name="cancellation">Cancels the wait. No records are lost: the next poll returns what was fetched.</param>
    /// <exception cref="InvalidOperationException">The consumer has neither a subscription nor assigned partitions.</exception>
    /// <exception cref="NoOffsetException">A partition has no position, and <c>auto.offset.reset</c> is none.</exception>
    /// <exception cref="RecordDeserializationException">A record cannot be read. To skip it, seek past it.</exception>
    /// <exception cref="WakeupException"><see cref="Wakeup"/> was called.</exception>
    /// <exception cref="ObjectDisposedException">The consumer is closed, or was closed while the poll waited.</exception>
    ValueTask<ConsumerRecords<TKey, TValue>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default);

    /// <summary>
    /// Reads records one by one until the token is cancelled. The position moves with each record. A record counts as processed when the loop asks for the next
    /// one, so if the application fails on a record, an automatic commit does not cover it. Seeking, pausing and cancelling take effect with the next record.
    /// </summary>
    /// <exception cref="InvalidOperationException">Another loop has started on this consumer.</exception>
    IAsyncEnumerable<ConsumerRecord<TKey, TValue>> ReadAllAsync(CancellationToken cancellation = default);

    /// <summary>
    /// Marks a record, and all before it in its partition, as processed. The next commit covers it. Sends no request, and may be called from any thread.
    /// </summary>
    /// <returns>
    /// False if nothing was stored, because the partition is no longer assigned, a seek or a rebalance has moved it back to before the record, or the
    /// record's topic has been deleted and created again.
    /// </returns>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.EnableAutoOffsetStore"/> is on, or <c>group.id</c> is not set.</exception>
    bool StoreOffset(ConsumerRecord<TKey, TValue> record) =>
        StoreOffset(record.TopicPartition, new OffsetAndMetadata(record.Offset + 1, "", record.LeaderEpoch));

    /// <summary>Stores the offset of the next record to read, for the next commit. Sends no request, and may be called from any thread.</summary>
    /// <returns>False if nothing was stored, because the partition is not assigned.</returns>
    /// <exception cref="InvalidOperationException"><see cref="ConsumerOptions.EnableAutoOffsetStore"/> is on, or <c>group.id</c> is not set.</exception>
    bool StoreOffset(TopicPartition partition, OffsetAndMetadata offset) =>
        throw new NotSupportedException($"{GetType().Name} does not implement StoreOffset. Implement it, or commit the offsets with CommitAsync.");

    /// <summary>
    /// Commits the positions of all partitions, or their stored offsets if <see cref="ConsumerOptions.EnableAutoOffsetStore"/> is off. Completes when the
    /// coordinator has saved them.
    /// </summary>
    /// <exception cref="CommitFailedException">The consumer was removed from the group, or the group has rebalanced in the meantime.</exception>
    Task CommitAsync(CancellationToken cancellation = default);

    /// <summary>Commits these offsets. Each is the offset of the next record to read.</summary>
    /// <exception cref="CommitFailedException">The consumer was removed from the group, or the group has rebalanced in the meantime.</exception>
    Task CommitAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation = default);

    /// <summary>
    /// Commits without waiting: these offsets, or if null those of <see cref="CommitAsync(CancellationToken)"/>. The callback runs during a later call of
    /// this consumer; callbacks run in the order of their commits.
    /// </summary>
    void CommitInBackground(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets = null, Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, KafkaException?>? callback = null);

    /// <summary>The committed offsets. Partitions that have none are left out.</summary>
    Task<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>> CommittedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default);

    /// <summary>The offset of the next record that a poll returns. Looked up if the consumer has not read the partition yet.</summary>
    ValueTask<long> PositionAsync(TopicPartition partition, CancellationToken cancellation = default);

    /// <summary>
    /// Moves the position in an assigned partition, so that the next poll continues at this offset. Commits nothing.
    /// </summary>
    void Seek(TopicPartition partition, long offset);

    /// <summary>Seeks to an offset with the leader epoch of the record before it, so that a truncation of the log is noticed (KIP-320).</summary>
    void Seek(TopicPartition partition, OffsetAndMetadata offset);

    /// <summary>Seeks to the beginning of these partitions, or of all assigned ones if the collection is empty.</summary>
    void SeekToBeginning(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Seeks to the end of these partitions, or of all assigned ones if the collection is empty.</summary>
    void SeekToEnd(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>Polls return no records of these partitions until <see cref="Resume"/>.</summary>
    void Pause(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>
    /// Lets polls return the records of these partitions again, from where <see cref="Pause"/> has stopped them.
    /// </summary>
    void Resume(IReadOnlyCollection<TopicPartition> partitions);

    /// <summary>For each partition, the first record at or after a time, in milliseconds since the Unix epoch; null if there is none.</summary>
    Task<IReadOnlyDictionary<TopicPartition, OffsetAndTimestamp?>> OffsetsForTimesAsync(IReadOnlyDictionary<TopicPartition, long> timestamps, CancellationToken cancellation = default);

    /// <summary>For each partition, the first offset that its log still has. Does not move the position.</summary>
    Task<IReadOnlyDictionary<TopicPartition, long>> BeginningOffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default);

    /// <summary>
    /// For each partition, the offset after the last record that this consumer may read: the high watermark, or the last stable offset if
    /// <c>isolation.level</c> is read_committed.
    /// </summary>
    Task<IReadOnlyDictionary<TopicPartition, long>> EndOffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default);

    /// <summary>Number of records between the position and the end of the partition as of the last fetch; null before the first fetch.</summary>
    long? CurrentLag(TopicPartition partition);

    /// <summary>The partitions of a topic. A missing topic is created only if <c>allow.auto.create.topics</c> is set.</summary>
    /// <exception cref="KafkaException">The topic does not exist, or this client is not authorized to see it.</exception>
    Task<TopicView> PartitionsForAsync(string topic, CancellationToken cancellation = default);

    /// <summary>All topics that this client is authorized to see, including internal ones, by name.</summary>
    Task<ImmutableDictionary<string, TopicView>> ListTopicsAsync(CancellationToken cancellation = default);

    /// <summary>
    /// Requests a rebalance, which begins with the next poll. Useful if the application's own assignor depends on something that the group cannot see. In the
    /// consumer protocol, the broker assigns, so this only logs a warning.
    /// </summary>
    /// <param name="reason">Reason for the broker's log.</param>
    /// <exception cref="InvalidOperationException"><c>group.id</c> is not set.</exception>
    void EnforceRebalance(string? reason = null);

    /// <summary>
    /// Interrupts the call that is waiting, or the next one that would wait, with a <see cref="WakeupException"/>. May be called from any thread.
    /// </summary>
    void Wakeup();

    /// <summary>
    /// Commits if <c>enable.auto.commit</c> is set, leaves the group and releases all resources. A poll in progress ends first, with an
    /// <see cref="ObjectDisposedException"/>. If a rebalance listener or another callback of this consumer calls this, it does not wait: the consumer closes
    /// once the call that runs the callback has returned.
    /// </summary>
    /// <remarks>
    /// <para>
    /// This call also commits the records of the last poll, so make it only after you have handled them. Disposing
    /// commits only earlier records, because an exception may have interrupted the handling.
    /// </para>
    /// <para>
    /// Closing does not overwrite an offset that you have committed, unless you have asked for more records since.
    /// </para>
    /// <para>
    /// This call waits for its whole timeout if the brokers do not respond. Disposing waits up to 30 seconds for the
    /// last commit, but gives up and logs an error if no broker responds for 5 to 10 seconds.
    /// </para>
    /// </remarks>
    Task CloseAsync(TimeSpan timeout);

    /// <summary>Closes the consumer, with a choice of whether it leaves the group.</summary>
    Task CloseAsync(CloseOptions options);

    /// <summary>Closes the consumer, and blocks until it is closed.</summary>
    void IDisposable.Dispose() => Blocking.Dispose(this);
}
