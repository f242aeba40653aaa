using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing.Sessions;

namespace Barnabas.Client.Sharing;

/// <summary>
/// A record that the broker has locked for this consumer. Settle it once, by accepting, releasing or rejecting it. If it is not settled when its lock expires
/// or the consumer closes, it is delivered again. Thread-safe: any thread may settle deliveries, in any order.
/// </summary>
/// <remarks>
/// A settlement fails if the lock has expired, the connection is lost, or the partition has a new leader. The
/// settlement is not repeated, and the record is delivered again. The <c>Async</c> methods then throw. The others log a
/// warning, and <see cref="KafkaShareConsumer{TKey, TValue}.CommitAsync"/> throws.
/// </remarks>
public sealed class Delivery<TKey, TValue>
{
    private readonly ShareLoop _loop;
    private readonly RecordLock _lock;

    internal Delivery(ConsumerRecord<TKey, TValue> record, RecordLock held, ShareLoop loop) => (Record, _lock, _loop) = (record, held, loop);

    public ConsumerRecord<TKey, TValue> Record { get; }

    public TKey Key => Record.Key;

    public TValue Value => Record.Value;

    /// <summary>1 for the first delivery of the record to its group. It may be too low after the partition's leader has changed.</summary>
    public int DeliveryCount => Record.DeliveryCount;

    /// <summary>
    /// Cancelled when the consumer learns that it can no longer settle the record: the lock has expired, the connection is lost, the partition has a new
    /// leader, the settlement has failed, or the consumer is closed. Another member may have the record by then.
    /// </summary>
    public CancellationToken LockLost => _loop.LockLostOf(_lock);

    /// <summary>Whether the record's broker does not count a delivery that a paused consumer leaves unsettled.</summary>
    internal bool IsFreeInPause => _loop.KnowsPauses(_lock);

    /// <summary>The record's broker, and an object that stands for the current session with it.</summary>
    internal (int Broker, object Session) Origin => _loop.OriginOf(_lock);

    /// <summary>
    /// Marks the record as processed, without waiting for the broker. If that fails, the record is delivered again, a warning is logged, and
    /// <see cref="KafkaShareConsumer{TKey, TValue}.CommitAsync"/> throws.
    /// </summary>
    /// <exception cref="InvalidOperationException">The delivery is already settled.</exception>
    public void Accept() => _loop.Settle(_lock, AcknowledgeType.Accept);

    /// <summary>Gives the record back for another attempt after the group's back-off, unless the group has set a limit. Does not wait for the broker.</summary>
    /// <inheritdoc cref="Accept" path="/exception"/>
    public void Release() => _loop.Settle(_lock, AcknowledgeType.Release);

    /// <summary>Gives up on the record. It goes to the group's dead-letter topic, if there is one. Does not wait for the broker.</summary>
    /// <inheritdoc cref="Accept" path="/exception"/>
    public void Reject() => _loop.Settle(_lock, AcknowledgeType.Reject);

    /// <summary>Like <see cref="Accept"/>, and completes when the broker has stored that. From then on the record is not delivered again.</summary>
    /// <param name="cancellation">Cancels the wait, not the settlement.</param>
    /// <exception cref="KafkaException">The lock was lost, or the broker has not confirmed. The record may be delivered again.</exception>
    /// <exception cref="InvalidOperationException">The delivery is already settled.</exception>
    public Task AcceptAsync(CancellationToken cancellation = default) => _loop.SettleAsync(_lock, AcknowledgeType.Accept).WaitAsync(cancellation);

    /// <summary>Like <see cref="Release"/>, and completes when the broker has stored that.</summary>
    /// <inheritdoc cref="AcceptAsync"/>
    public Task ReleaseAsync(CancellationToken cancellation = default) => _loop.SettleAsync(_lock, AcknowledgeType.Release).WaitAsync(cancellation);

    /// <summary>Like <see cref="Reject"/>, and completes when the broker has stored that.</summary>
    /// <inheritdoc cref="AcceptAsync"/>
    public Task RejectAsync(CancellationToken cancellation = default) => _loop.SettleAsync(_lock, AcknowledgeType.Reject).WaitAsync(cancellation);

    /// <summary>Starts the lock's duration again, for work that takes longer than the group's <c>share.record.lock.duration.ms</c> (KIP-1222).</summary>
    /// <param name="cancellation">Cancels the wait, not the renewal.</param>
    /// <exception cref="KafkaException">The lock was lost, the group forbids renewals, or the broker is older than Kafka 4.2.</exception>
    /// <exception cref="InvalidOperationException">The delivery is already settled.</exception>
    public Task RenewAsync(CancellationToken cancellation = default) => _loop.RenewAsync(_lock).WaitAsync(cancellation);
}
