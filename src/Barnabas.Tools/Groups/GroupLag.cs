using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Groups;

/// <summary>A group with its committed offsets and the end offsets of its partitions. Immutable.</summary>
internal sealed record GroupLag(ConsumerGroupDescription Group, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> Committed, IReadOnlyDictionary<TopicPartition, long> Ends)
{
    /// <summary>The members' partitions, starting with the member that has the most, followed by unassigned partitions.</summary>
    public IEnumerable<PartitionLag> Partitions()
    {
        HashSet<TopicPartition> assigned = [.. Group.Members.SelectMany(static member => member.Assignment)];
        foreach (var member in Group.Members.Where(static member => !member.Assignment.IsEmpty).OrderByDescending(static member => member.Assignment.Length))
        {
            foreach (var partition in Sorted(member.Assignment))
            {
                yield return Lag(partition, member);
            }
        }

        foreach (var partition in Sorted(Committed.Keys.Where(partition => !assigned.Contains(partition))))
        {
            yield return Lag(partition, null);
        }
    }

    private static IEnumerable<TopicPartition> Sorted(IEnumerable<TopicPartition> partitions) => partitions.OrderBy(static partition => partition.Topic, StringComparer.Ordinal).ThenBy(static partition => partition.Partition);

    private PartitionLag Lag(TopicPartition partition, ConsumerGroupMember? member)
    {
        var committed = Committed.GetValueOrDefault(partition);
        long? end = Ends.TryGetValue(partition, out long found) ? found : null;
        return new PartitionLag(partition, committed?.LeaderEpoch, committed?.Offset, end, end - committed?.Offset, member);
    }
}
