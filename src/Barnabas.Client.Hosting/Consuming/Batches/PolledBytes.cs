using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Consuming.Batches;

/// <summary>
/// Keeps the bytes of polled records until they are handled. A handler may change the objects that it is given, so a repeated batch needs new ones. Fetching
/// them again would not do, because retention or compaction may have removed them. Used by the poll loop only.
/// </summary>
internal sealed class PolledBytes
{
    private readonly Dictionary<(TopicPartition Partition, long Offset), ConsumerRecord<byte[]?, byte[]?>> _records = [];

    public void Keep(ConsumerRecord<byte[]?, byte[]?> record) => _records[PlaceOf(record)] = record;

    public void Clear() => _records.Clear();

    /// <summary>Returns the same records as new objects, or null if the interceptors return other records than the first time.</summary>
    /// <inheritdoc cref="KafkaConsumer{TKey, TValue}.ReadAgain" path="/exception"/>
    public ConsumerRecords<TKey, TValue>? ReadAgain<TKey, TValue>(ConsumerRecords<TKey, TValue> batch, KafkaConsumer<TKey, TValue> consumer)
    {
        var places = batch.Select(PlaceOf).ToArray();
        ConsumerRecords<TKey, TValue> again = consumer.ReadAgain(places.Distinct().Where(_records.ContainsKey).Select(place => _records[place]));
        return again.Select(PlaceOf).SequenceEqual(places) ? again : null;
    }

    private static (TopicPartition Partition, long Offset) PlaceOf<TKey, TValue>(ConsumerRecord<TKey, TValue> record) =>
        (record.TopicPartition, record.Offset);
}
