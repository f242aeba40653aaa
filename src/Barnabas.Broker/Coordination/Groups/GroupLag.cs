using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups;
using Barnabas.Storage;

namespace Barnabas.Broker.Groups;

/// <summary>Compares the offsets of this broker's groups with the end offsets of their partitions. Thread-safe.</summary>
internal sealed class GroupLag(EndOffsets endOffsets, int maxSeries, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly long _began = time.GetTimestamp();
    private Dictionary<TopicPartition, EndOffsetHistory> _histories = [];

    /// <summary>Copies the committed offsets of a shard. Runs on the shard's loop.</summary>
    public static IEnumerable<Position> PositionsOf(GroupShard shard, ITopicCatalog topics) =>
        shard.Offsets.Current(topics).Select(static current => new Position(current.Group, current.Topic, current.Offsets));

    /// <summary>Returns the lag of each committed offset, largest first.</summary>
    public async Task<PartitionLag[]> MeasureAsync(IReadOnlyList<Position> positions)
    {
        var commits = positions
            .SelectMany(static position => position.Offsets.Select(at => (position.Group, Id: new TopicPartition(position.Topic, at.Partition), at.Offset)))
            .Where(static commit => commit.Offset >= 0).ToList();
        var ends = await endOffsets.ReadAsync(commits.Select(static commit => commit.Id)).ConfigureAwait(false);
        var lags = commits
            .Select(commit =>
                new PartitionLag(commit.Group, commit.Id, commit.Offset, ends.TryGetValue(commit.Id, out long end) ? Math.Max(end - commit.Offset, 0) : null))
            .OrderByDescending(static lag => lag.Offsets).ToList();
        lock (_gate)
        {
            long nowMs = (long)time.GetElapsedTime(_began).TotalMilliseconds;
            _histories = lags.Select(static lag => lag.Partition).Distinct().Take(maxSeries)
                .ToDictionary(static id => id, id => _histories.GetValueOrDefault(id) ?? new());
            foreach (var (id, history) in _histories.Where(pair => ends.ContainsKey(pair.Key)))
            {
                history.Add(ends[id], nowMs);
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
    internal sealed record Position(string Group, string Topic, (int Partition, long Offset)[] Offsets);

    /// <summary>How far a group is behind in a partition. Both figures are null if the leader did not respond.</summary>
    internal sealed record PartitionLag(string Group, TopicPartition Partition, long Committed, long? Offsets, long? Seconds = null);
}
