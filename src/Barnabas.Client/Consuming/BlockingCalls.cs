using Barnabas.Client.Errors;

namespace Barnabas.Client.Consuming;

/// <summary>Calls that block the thread until they are done, for poll loops in Kafka's style on a dedicated thread. Stateless.</summary>
public static class BlockingCalls
{
    /// <summary>Like <see cref="IKafkaConsumer{TKey, TValue}.PollAsync"/>. To end the wait, call <see cref="IKafkaConsumer{TKey, TValue}.Wakeup"/>.</summary>
    public static ConsumerRecords<TKey, TValue> Poll<TKey, TValue>(this IKafkaConsumer<TKey, TValue> consumer, TimeSpan timeout) =>
        Blocking.Wait(() => consumer.PollAsync(timeout).AsTask());

    /// <summary>Like <see cref="IKafkaConsumer{TKey, TValue}.CommitAsync(CancellationToken)"/>.</summary>
    /// <exception cref="CommitFailedException">The consumer was removed from the group, or the group has rebalanced in the meantime.</exception>
    public static void Commit<TKey, TValue>(this IKafkaConsumer<TKey, TValue> consumer) => Blocking.Wait(() => consumer.CommitAsync());

    /// <summary>Commits these offsets. Each is the offset of the next record to read.</summary>
    /// <exception cref="CommitFailedException">The consumer was removed from the group, or the group has rebalanced in the meantime.</exception>
    public static void Commit<TKey, TValue>(this IKafkaConsumer<TKey, TValue> consumer, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets) =>
        Blocking.Wait(() => consumer.CommitAsync(offsets));
}
