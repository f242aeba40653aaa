using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;

namespace Barnabas.Tools.Watching;

/// <summary>A group at one time. Immutable.</summary>
internal sealed record GroupSample(string Name, GroupState State, int Members, ImmutableDictionary<TopicPartition, long> Committed)
{
    public ImmutableArray<TopicPartition> Assigned { get; init; } = [];

    /// <summary>Whether all partitions of its topics count towards its lag.</summary>
    public bool HasHadMembers { get; init; }
}
