using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol.History;
using Barnabas.Storage;

namespace Barnabas.Broker.Groups;

/// <summary>Compares the offsets of this broker's groups with the end offsets of their partitions. Thread-safe.</summary>
internal sealed class GroupLag(EndOffsets endOffsets, int maxSeries, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private Dictionary<TopicPartition, EndOffsetHistory> _histories = [];

    public int MaxSeries => maxSeries;

    /// <summary>Copies the committed offsets and the subscriptions of some of a shard's groups. Runs on the shard's loop.</summary>
    public static IEnumerable<Position> PositionsOf(GroupShard shard, ITopicCatalog topics, HashSet<string> groups)
    {
        Dictionary<(string Group, string Topic), Position> positions = [];
        foreach (var current in shard.Offsets.Current(topics).Where(current => groups.Contains(current.Group)))
        {
            bool isSimple = shard.Groups.Find(current.Group) is not { ProtocolType.Length: > 0 };
            positions[(current.Group, current.Topic)] = new Position(current.Group, current.Topic, current.Offsets)
            {
                Subscribed = isSimple ? 0 : topics.Find(current.Topic)?.PartitionCount ?? 0,
            };
        }

        foreach (var group in shard.Groups.All.Where(group => !group.IsEmpty && groups.Contains(group.Id)))
        {
            foreach (var topic in group.TopicsToCommit.Select(topics.Find).OfType<CatalogTopic>())
            {
                var position = positions.GetValueOrDefault((group.Id, topic.Name)) ?? new Position(group.Id, topic.Name, []);
                positions[(group.Id, topic.Name)] = position with { Subscribed = topic.PartitionCount };
            }
        }

        return positions.Values;
    }

    /// <summary>Returns the lag of each committed offset, largest first, and the totals that are fully known.</summary>
    public async Task<(PartitionLag[] Lags, TopicLag[] Totals)> MeasureAsync(IReadOnlyList<Position> positions)
    {
        var logs = await endOffsets.ReadBoundsAsync(positions.SelectMany(static position => position.Partitions)).ConfigureAwait(false);
        return (LagsOf(positions, logs), [.. positions.Select(position => TotalOf(position, logs)).OfType<TopicLag>()]);
    }

    private static TopicLag? TotalOf(Position position, Dictionary<TopicPartition, LogBounds> logs)
    {
        var commits = position.Offsets.Where(static at => at.Offset >= 0)
            .ToDictionary(static at => at.Partition, static at => (long?)at.Offset);
        var parts = position.Partitions
            .Select(id => new GroupPosition(logs.GetValueOrDefault(id), commits.GetValueOrDefault(id.Partition))).ToList();
        return parts.Exists(static part => part.Lag is null) ? null : new TopicLag(
            position.Group,
            position.Topic,
            parts.Sum(static part => part.Lag ?? 0),
            parts.Sum(static part => part.Committed is null ? part.Lag ?? 0 : 0),
            parts.Sum(static part => part.Held),
            parts.Sum(static part => part.DeletedUnread));
    }

    private PartitionLag[] LagsOf(IReadOnlyList<Position> positions, Dictionary<TopicPartition, LogBounds> logs)
    {
        var commits = positions
            .SelectMany(static position => position.Offsets.Select(at => (position.Group, Id: new TopicPartition(position.Topic, at.Partition), at.Offset)))
            .Where(static commit => commit.Offset >= 0).ToList();
        var lags = commits
            .Select(commit =>
                new PartitionLag(commit.Group, commit.Id, commit.Offset, new GroupPosition(logs.GetValueOrDefault(commit.Id), commit.Offset).CommitToEnd))
            .OrderByDescending(static lag => lag.Offsets).ToList();
        lock (_gate)
        {
            long nowMs = (long)time.GetElapsedTime(_began).TotalMilliseconds;
            _histories = lags.Select(static lag => lag.Partition).Distinct().Take(maxSeries)
                .ToDictionary(static id => id, id => _histories.GetValueOrDefault(id) ?? new());
            foreach (var (id, history) in _histories.Where(pair => logs.ContainsKey(pair.Key)))
            {
                history.Add(logs[id].End!.Value, nowMs);
            }

            return
            [
                .. from lag in lags
                   let history = lag.Offsets is null ? null : _histories.GetValueOrDefault(lag.Partition)
                   select lag with { Seconds = history?.AgeMs(lag.Committed, nowMs) / 1000 },
            ];
        }
    }

    /// <summary>A group's committed offsets for a topic.</summary>
    internal sealed record Position(string Group, string Topic, (int Partition, long Offset)[] Offsets)
    {
        /// <summary>The topic's number of partitions if the group has had members, and otherwise 0.</summary>
        public int Subscribed { get; init; }

        public IEnumerable<TopicPartition> Partitions => Offsets.Where(static at => at.Offset >= 0).Select(static at => at.Partition)
            .Union(Enumerable.Range(0, Subscribed)).Select(index => new TopicPartition(Topic, index));
    }

    /// <summary>The figures of <see cref="GroupPosition"/>, summed over a topic.</summary>
    internal sealed record TopicLag(string Group, string Topic, long Backlog, long NeverCommitted, long Held, long DeletedUnread);

    /// <summary>How far a group is behind in a partition. Both figures are null if the leader did not respond.</summary>
    internal sealed record PartitionLag(string Group, TopicPartition Partition, long Committed, long? Offsets, long? Seconds = null);
}
