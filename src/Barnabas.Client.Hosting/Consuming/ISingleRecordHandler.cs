using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Consuming;

/// <summary>
/// Processes one record of a hosted consumer. Each attempt gets a handler in a dependency injection scope of its own. <see cref="ConsumerServiceOptions"/> says
/// what happens if it throws. A record is committed after it has been handled, so it may be delivered again after a crash, but is never lost.
/// In a queue service, returning accepts the record and throwing releases it: see <see cref="QueueServiceOptions"/>.
/// </summary>
public interface ISingleRecordHandler<TKey, TValue>
{
    /// <summary>Processes a record.</summary>
    /// <param name="record">A record that comes from a retry topic has the topic, partition, offset and timestamp of the original.</param>
    /// <param name="cancellation">
    /// Cancelled when the host's shutdown timeout expires, when a rebalance cannot wait for the handler any longer, when a queue's lock is lost,
    /// or after the service's <c>HandlerTimeout</c>.
    /// </param>
    Task HandleAsync(ConsumerRecord<TKey, TValue> record, CancellationToken cancellation);
}
