using System.Collections;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// A group's offsets in one topic, by partition. Two parallel arrays sorted by partition take a third of a dictionary's memory. Adding and removing
/// is cheap at the end. Owned by the shard's loop.
/// </summary>
internal sealed class PartitionOffsets : IReadOnlyList<CommittedOffset>
{
    /// <summary>The memory of one place in both arrays.</summary>
    public const int BytesPerOffset = 52;

    private int[] _partitions = new int[1];
    private Entry[] _offsets = new Entry[1];

    /// <summary>What many offsets have in common. There are only a few of these, for example one more when the topic grows.</summary>
    private (Guid Id, int KnownPartitions, bool IsRecordedStart)[] _topics = [];

    public int Count { get; private set; }

    public int Capacity => _offsets.Length;

    /// <summary>The partitions in ascending order.</summary>
    public ReadOnlySpan<int> Partitions => _partitions.AsSpan(0, Count);

    /// <summary>The offsets in the same order as the partitions.</summary>
    public IReadOnlyList<CommittedOffset> Offsets => this;

    public CommittedOffset this[int index] => Unpack(_offsets.AsSpan(0, Count)[index]);

    public bool TryGet(int partition, out CommittedOffset offset)
    {
        int at = Partitions.BinarySearch(partition);
        offset = at >= 0 ? this[at] : default;
        return at >= 0;
    }

    /// <summary>Returns the highest <see cref="CommittedOffset.KnownPartitions"/> that an offset of the topic with this id has had.</summary>
    public int KnownPartitions(Guid topicId)
    {
        int known = 0;
        foreach (var topic in _topics)
        {
            known = topic.Id == topicId ? Math.Max(known, topic.KnownPartitions) : known;
        }

        return known;
    }

    /// <returns>Whether the partition is new.</returns>
    public bool Put(int partition, in CommittedOffset offset)
    {
        int at = Partitions.BinarySearch(partition);
        if (at >= 0)
        {
            _offsets[at] = Pack(offset);
            return false;
        }

        at = ~at;
        if (Count == _partitions.Length)
        {
            int capacity = Count + Math.Max(1, Count / 8);
            Array.Resize(ref _partitions, capacity);
            Array.Resize(ref _offsets, capacity);
        }

        Array.Copy(_partitions, at, _partitions, at + 1, Count - at);
        Array.Copy(_offsets, at, _offsets, at + 1, Count - at);
        _partitions[at] = partition;
        _offsets[at] = Pack(offset);
        Count++;
        return true;
    }

    public bool Remove(int partition)
    {
        int at = Partitions.BinarySearch(partition);
        if (at < 0)
        {
            return false;
        }

        Count--;
        Array.Copy(_partitions, at + 1, _partitions, at, Count - at);
        Array.Copy(_offsets, at + 1, _offsets, at, Count - at);
        _offsets[Count] = default;
        return true;
    }

    public IEnumerator<CommittedOffset> GetEnumerator() => _offsets.Take(Count).Select(Unpack).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private Entry Pack(in CommittedOffset offset)
    {
        int topic = Array.IndexOf(_topics, (offset.TopicId, offset.KnownPartitions, offset.IsRecordedStart));
        if (topic < 0)
        {
            topic = _topics.Length;
            _topics = [.. _topics, (offset.TopicId, offset.KnownPartitions, offset.IsRecordedStart)];
        }

        return new Entry(
            offset.Offset, offset.CommitTimestampMs, offset.ExpireTimestampMs, offset.RecordOffset, offset.Metadata, offset.LeaderEpoch, topic);
    }

    private CommittedOffset Unpack(Entry entry) => new()
    {
        Offset = entry.Offset,
        CommitTimestampMs = entry.CommitMs,
        ExpireTimestampMs = entry.ExpireMs,
        RecordOffset = entry.RecordOffset,
        Metadata = entry.Metadata,
        LeaderEpoch = entry.LeaderEpoch,
        TopicId = _topics[entry.Topic].Id,
        KnownPartitions = _topics[entry.Topic].KnownPartitions,
        IsRecordedStart = _topics[entry.Topic].IsRecordedStart,
    };

    private readonly record struct Entry(
        long Offset, long CommitMs, long ExpireMs, long RecordOffset, string Metadata, int LeaderEpoch, int Topic);
}
