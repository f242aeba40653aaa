using System.Collections.Immutable;
using Barnabas.Client.Clusters;

namespace Barnabas.Client.Administration.Groups;

/// <summary>The group of a Kafka Streams application that runs with <c>group.protocol=streams</c> (KIP-1071). Immutable.</summary>
/// <param name="GroupId">The application's id.</param>
/// <param name="State">The group's state.</param>
/// <param name="Coordinator">The broker that coordinates the group.</param>
/// <param name="Subtopologies">The parts of the topology.</param>
/// <param name="Members">The stream threads.</param>
public sealed record StreamsGroupDescription(
    string GroupId, GroupState State, BrokerNode Coordinator, ImmutableArray<StreamsSubtopology> Subtopologies, ImmutableArray<StreamsGroupMember> Members)
{
    /// <summary>Increases when members, topics or settings change.</summary>
    public int GroupEpoch { get; init; }

    /// <summary>The epoch of the assignment that the members are moving towards.</summary>
    public int TargetAssignmentEpoch { get; init; }

    public int TopologyEpoch { get; init; }

    /// <summary>The group's assignor. Null before Kafka 4.4.</summary>
    public string? Assignor { get; init; }

    /// <summary>The operations that the client may perform. Only filled on request.</summary>
    public ImmutableArray<AclOperation>? AuthorizedOperations { get; init; }

    /// <summary>
    /// The partitions of source and repartition topics that these tasks read. A subtopology has as many tasks as its largest topic has partitions, so if its
    /// topics differ in size, some of the results do not exist.
    /// </summary>
    public ImmutableArray<TopicPartition> PartitionsOf(IEnumerable<StreamsTaskId> tasks) =>
    [
        .. from task in tasks
           join subtopology in Subtopologies on task.SubtopologyId equals subtopology.Id
           from topic in subtopology.SourceTopics.Concat(subtopology.RepartitionSourceTopics.Select(static topic => topic.Name))
           select new TopicPartition(topic, task.Partition),
    ];
}
