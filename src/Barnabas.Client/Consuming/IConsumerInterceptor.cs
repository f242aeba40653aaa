namespace Barnabas.Client.Consuming;

/// <summary>Base type for the entries of <c>interceptor.classes</c>; implement <see cref="IConsumerInterceptor{TKey, TValue}"/>.</summary>
public interface IConsumerInterceptor;

/// <summary>
/// Sees the records of each poll, which it may change, and the offsets of each commit. Called during calls of its consumer, so one consumer never calls it
/// twice at once. Its exceptions are logged and not passed on. The application owns the interceptor and disposes it.
/// </summary>
public interface IConsumerInterceptor<TKey, TValue> : IConsumerInterceptor
{
    /// <summary>Called before a poll returns these records, unless it has none. The consumer's position is already past them.</summary>
    /// <returns>What the poll returns instead of <paramref name="records"/>; usually the same object.</returns>
    ConsumerRecords<TKey, TValue> OnConsume(ConsumerRecords<TKey, TValue> records);

    /// <summary>Called after every successful commit, including automatic ones, and before the commit's own callback.</summary>
    void OnCommit(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets);
}
