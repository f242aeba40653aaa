using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Protocol.History;

namespace Barnabas.Tools.Watching;

/// <summary>A group at one time. Immutable.</summary>
internal sealed record GroupSample(string Name, GroupState State, int Members, ImmutableDictionary<TopicPartition, long> Committed)
{
    public ImmutableArray<TopicPartition> Assigned { get; init; } = [];

    public ImmutableArray<ConsumerGroupMember> Owners { get; init; } = [];

    /// <summary>Whether all partitions of its topics count towards its lag.</summary>
    public bool HasHadMembers { get; init; }

    /// <summary>The partitions that count towards its lag.</summary>
    public List<TopicPartition> Partitions(Func<TopicPartition, bool> exists)
    {
        var own = Committed.Keys.Union(Assigned.Where(static id => GroupPosition.ExpectsCommits(id.Topic))).ToList();
        return HasHadMembers ? [.. own.Union(own.Select(static id => id.Topic).Distinct().SelectMany(AllOf))] : own;

        IEnumerable<TopicPartition> AllOf(string topic) =>
            Enumerable.InfiniteSequence(0, 1).Select(index => new TopicPartition(topic, index)).TakeWhile(exists);
    }
}
