using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;

namespace Barnabas.Tools.Watching;

/// <summary>A group at one time. Immutable.</summary>
internal sealed record GroupSample(string Name, GroupState State, int Members, ImmutableDictionary<TopicPartition, long> Committed)
{
    public ImmutableArray<TopicPartition> Assigned { get; init; } = [];
}
