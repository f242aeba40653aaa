using System.Collections.ObjectModel;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams.Topologies;

/// <summary>A topology applied to the cluster's topics: the numbers of tasks and partitions, or why the group cannot run. Immutable.</summary>
internal sealed record ConfiguredTopology
{
    /// <summary>The hash of the topics that this was computed from.</summary>
    public long MetadataHash { get; init; }

    /// <summary>Why the partitions of the topology cannot be determined, whatever topics are created. Heartbeats are refused with this.</summary>
    public string? Error { get; init; }

    /// <summary>What is wrong with the topics, or null if nothing is.</summary>
    public (StreamsStatus Status, string Detail)? NotReadyReason { get; init; }

    /// <summary>The number of tasks by subtopology. Empty unless at most internal topics are missing.</summary>
    public IReadOnlyDictionary<string, int> Tasks { get; init; } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary>The number of partitions by internal topic.</summary>
    public IReadOnlyDictionary<string, int> Partitions { get; init; } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary>The internal topics to create. Nobody may change these messages.</summary>
    public IReadOnlyList<CreateTopicsRequest.CreatableTopic> MissingTopics { get; init; } = [];

    public bool IsReady => Error is null && NotReadyReason is null;

    public bool Has(TaskId task) => task.Partition >= 0 && task.Partition < Tasks.GetValueOrDefault(task.Subtopology);
}
