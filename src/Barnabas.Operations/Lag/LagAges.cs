using Barnabas.Client;

namespace Barnabas.Operations.Lag;

/// <summary>The oldest unread records of groups. Not changed once it is shared.</summary>
internal sealed class LagAges
{
    /// <summary>A null record is unknown. A partition in which no record waits has no entry.</summary>
    private readonly Dictionary<string, Dictionary<TopicPartition, UnreadRecord?>> _groups = [];

    /// <summary>Why some ages are unknown, if a broker has said so.</summary>
    public string? Gap { get; set; }

    /// <summary>The command that prints the record.</summary>
    public static string CommandFor(TopicPartition partition, UnreadRecord record) =>
        $"barnabas consume {partition.Topic} -p {partition.Partition} --offset {record.Offset} -n 1";

    public UnreadRecord? Find(string group, TopicPartition partition) => _groups.GetValueOrDefault(group)?.GetValueOrDefault(partition);

    /// <summary>The oldest of a group's records, in one topic or in all. It counts as stuck if any of them is.</summary>
    public UnreadRecord? OldestOf(string group, string? topic = null)
    {
        UnreadRecord?[] records =
            [.. (_groups.GetValueOrDefault(group) ?? []).Where(one => topic is null || one.Key.Topic == topic).Select(static one => one.Value)];
        return records.OfType<UnreadRecord>().MinBy(static record => record.Timestamp) is { } oldest
            ? oldest with
            {
                IsLowerBound = records.Any(static record => record is not { IsLowerBound: false }),
                IsStuck = records.Any(static record => record is { IsStuck: true }),
                HasSilentMember = records.Any(static record => record is { HasSilentMember: true }),
            }
            : null;
    }

    /// <summary>Takes back the verdict "stuck" from the partitions of silent members.</summary>
    public void Excuse(string group, SilentMembers silent)
    {
        foreach (var (partition, record) in _groups.GetValueOrDefault(group)?.ToArray() ?? [])
        {
            if (record is { IsStuck: true } && silent.OwnerOf(partition) is not null)
            {
                _groups[group][partition] = record with { IsStuck = false, HasSilentMember = true };
            }
        }
    }

    public void Set(GroupPlace place, UnreadRecord? record)
    {
        if (!_groups.TryGetValue(place.Group, out var partitions))
        {
            partitions = [];
            _groups[place.Group] = partitions;
        }

        partitions[place.Partition] = record;
    }
}
