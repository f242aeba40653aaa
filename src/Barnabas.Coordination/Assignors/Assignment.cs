using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Barnabas.Coordination.Assignors;

/// <summary>
/// The partitions assigned to a member, sorted by topic id and partition. Topics without a partition are left out. Immutable; equal by value.
/// </summary>
internal sealed class Assignment : IEquatable<Assignment>
{
    public static readonly Assignment Empty = new([]);

    private Assignment(ImmutableArray<TopicPartitions> topics)
    {
        Topics = topics;
        foreach (TopicPartitions topic in topics)
        {
            Count += topic.Partitions.Length;
        }
    }

    public ImmutableArray<TopicPartitions> Topics { get; }

    /// <summary>The number of partitions across all topics.</summary>
    public int Count { get; }

    public bool IsEmpty => Count == 0;

    /// <summary>Creates an assignment from partitions in any order, as found in records and requests.</summary>
    public static Assignment Of(IEnumerable<(Guid TopicId, IEnumerable<int> Partitions)> topics)
    {
        (Guid TopicId, IEnumerable<int> Partitions)[] given = [.. topics];
        Array.Sort(given, static (left, right) => left.TopicId.CompareTo(right.TopicId));
        var sorted = ImmutableArray.CreateBuilder<TopicPartitions>(given.Length);
        List<int> partitions = [];
        for (int i = 0; i < given.Length; i++)
        {
            partitions.AddRange(given[i].Partitions);
            if (partitions.Count > 0 && (i + 1 == given.Length || given[i + 1].TopicId != given[i].TopicId))
            {
                sorted.Add(new TopicPartitions(given[i].TopicId, [.. SortedOnce(CollectionsMarshal.AsSpan(partitions))]));
                partitions.Clear();
            }
        }

        return Ordered(sorted.DrainToImmutable());
    }

    /// <summary>The partitions of a topic; empty if none is assigned.</summary>
    public ImmutableArray<int> Of(Guid topicId)
    {
        int low = 0, high = Topics.Length - 1;
        while (low <= high)
        {
            int middle = (low + high) >>> 1;
            int order = Topics[middle].TopicId.CompareTo(topicId);
            if (order == 0)
            {
                return Topics[middle].Partitions;
            }

            if (order < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }

        return [];
    }

    public bool Contains(Guid topicId, int partition) => Of(topicId).AsSpan().BinarySearch(partition) >= 0;

    public bool Equals(Assignment? other)
    {
        if (ReferenceEquals(this, other))
        {
            return true;
        }

        if (other is null || other.Count != Count || other.Topics.Length != Topics.Length)
        {
            return false;
        }

        for (int i = 0; i < Topics.Length; i++)
        {
            if (Topics[i].TopicId != other.Topics[i].TopicId || !Topics[i].Partitions.AsSpan().SequenceEqual(other.Topics[i].Partitions.AsSpan()))
            {
                return false;
            }
        }

        return true;
    }

    public override bool Equals(object? obj) => Equals(obj as Assignment);

    public override int GetHashCode()
    {
        HashCode hash = default;
        foreach (TopicPartitions topic in Topics)
        {
            hash.Add(topic.TopicId);
            hash.Add(topic.Partitions.Length);
        }

        return hash.ToHashCode();
    }

    public override string ToString() => string.Join(' ', Topics.Select(topic => $"{topic.TopicId}:[{string.Join(',', topic.Partitions)}]"));

    /// <summary>Creates an assignment from topics that are already sorted.</summary>
    internal static Assignment Ordered(ImmutableArray<TopicPartitions> topics) => topics.IsEmpty ? Empty : new(topics);

    /// <summary>Sorts at least one partition in place, and returns them without repetitions.</summary>
    private static Span<int> SortedOnce(Span<int> partitions)
    {
        partitions.Sort();
        int count = 1;
        foreach (int partition in partitions)
        {
            if (partition != partitions[count - 1])
            {
                partitions[count++] = partition;
            }
        }

        return partitions[..count];
    }
}
