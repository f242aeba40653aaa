using System.Collections;
using Barnabas.Client.Consuming.Positions;

namespace Barnabas.Client.Consuming;

/// <summary>The records of one poll, partition by partition, in offset order within each. Immutable.</summary>
public sealed class ConsumerRecords<TKey, TValue> : IReadOnlyList<ConsumerRecord<TKey, TValue>>
{
    private readonly List<ConsumerRecord<TKey, TValue>> _records;
    private readonly List<(TopicPartition Partition, Guid TopicId, Position Position)>? _positions;
    private IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? _nextOffsets;

    /// <param name="records">Records from an interceptor or a test.</param>
    /// <param name="nextOffsets">See <see cref="NextOffsets"/>. If null, they are derived from the last record of each partition.</param>
    public ConsumerRecords(IEnumerable<ConsumerRecord<TKey, TValue>> records, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? nextOffsets = null)
    {
        _records = [.. records];
        _nextOffsets = nextOffsets;
    }

    /// <param name="records">The new object owns the list from here on, as it does the positions.</param>
    /// <param name="positions">The positions after the records. If a partition occurs twice, the later position must come last.</param>
    internal ConsumerRecords(List<ConsumerRecord<TKey, TValue>> records, List<(TopicPartition Partition, Guid TopicId, Position Position)> positions)
    {
        _records = records;
        _positions = positions;
    }

    public static ConsumerRecords<TKey, TValue> Empty { get; } = new([]);

    public int Count => _records.Count;

    public IReadOnlySet<TopicPartition> Partitions => _records.Select(static record => record.TopicPartition).ToHashSet();

    /// <summary>
    /// The offsets to commit once all of these records are processed: for each partition, the offset at which the consumer continues (KIP-1094). It may be more
    /// than one above the last record, because the consumer skips data that is not for the application, such as control batches.
    /// </summary>
    public IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> NextOffsets => _nextOffsets ??= _positions is null
        ? OffsetsBehind(_records.Select(static record => (record.TopicPartition, Guid.Empty, new Position(record.Offset + 1, record.LeaderEpoch))))
        : OffsetsBehind(_positions);

    public ConsumerRecord<TKey, TValue> this[int index] => _records[index];

    public IEnumerable<ConsumerRecord<TKey, TValue>> Of(TopicPartition partition) => _records.Where(record => record.TopicPartition == partition);

    public IEnumerable<ConsumerRecord<TKey, TValue>> Of(string topic) => _records.Where(record => record.Topic == topic);

    public List<ConsumerRecord<TKey, TValue>>.Enumerator GetEnumerator() => _records.GetEnumerator();

    IEnumerator<ConsumerRecord<TKey, TValue>> IEnumerable<ConsumerRecord<TKey, TValue>>.GetEnumerator() => _records.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => _records.GetEnumerator();

    private static Dictionary<TopicPartition, OffsetAndMetadata> OffsetsBehind(IEnumerable<(TopicPartition Partition, Guid TopicId, Position Position)> positions)
    {
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = [];
        foreach (var (partition, topicId, position) in positions)
        {
            offsets[partition] = new(position.Offset, "", position.LeaderEpoch) { TopicId = topicId };
        }

        return offsets;
    }
}
