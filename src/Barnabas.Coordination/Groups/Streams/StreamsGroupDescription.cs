using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Groups.Streams.Topologies;
using Barnabas.Protocol.GroupRecords;
using static Barnabas.Protocol.Messages.StreamsGroupDescribeResponse;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>Describes a group for <c>StreamsGroupDescribe</c>.</summary>
internal static class StreamsGroupDescription
{
    public static DescribedGroup Of(StreamsGroup group, ConfiguredTopology? configured) => new()
    {
        GroupId = group.Id,
        GroupState = group.StateName,
        GroupEpoch = group.Epoch,
        AssignmentEpoch = group.AssignmentEpoch,
        AssignorName = StickyTaskAssignor.Name,
        Topology = group.Topology is { } topology
            ? new()
            {
                Epoch = topology.Epoch,
                Subtopologies = [.. topology.Subtopologies.Select(part => Of(part, configured is { IsReady: true } ? configured : null))],
            }
            : null,
        Members =
        [
            .. group.Members.Values.Select(member => Of(member, group.TargetOf(member.Id), group.TaskOffsets.GetValueOrDefault(member.Id, TaskOffsets.None))),
        ],
    };

    private static Subtopology Of(StreamsGroupTopologyValue.Subtopology part, ConfiguredTopology? ready) => new()
    {
        SubtopologyId = part.SubtopologyId,
        SourceTopics = [.. part.SourceTopics.Order(StringComparer.Ordinal)],
        RepartitionSinkTopics = [.. part.RepartitionSinkTopics.Order(StringComparer.Ordinal)],
        StateChangelogTopics = Of(part.StateChangelogTopics, ready),
        RepartitionSourceTopics = Of(part.RepartitionSourceTopics, ready),
    };

    private static List<TopicInfo> Of(List<StreamsGroupTopologyValue.TopicInfo> topics, ConfiguredTopology? ready) =>
    [
        .. topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal).Select(topic => new TopicInfo
        {
            Name = topic.Name,
            Partitions = ready?.Partitions[topic.Name] ?? topic.Partitions,
            ReplicationFactor = topic.ReplicationFactor,
            TopicConfigs = topic.TopicConfigs.ConvertAll(static config => new KeyValue { Key = config.Key, Value = config.Value }),
        }),
    ];

    private static Member Of(StreamsMember member, TaskSet target, TaskOffsets offsets) => new()
    {
        MemberId = member.Id,
        MemberEpoch = member.Epoch,
        InstanceId = member.InstanceId,
        RackId = member.RackId,
        ClientId = member.ClientId,
        ClientHost = member.ClientHost,
        TopologyEpoch = member.TopologyEpoch,
        ProcessId = member.ProcessId,
        UserEndpoint = member.Endpoint is var (host, port) ? new() { Host = host, Port = port } : null,
        ClientTags = [.. member.ClientTags.Select(static tag => new KeyValue { Key = tag.Key, Value = tag.Value })],
        TaskOffsets = Of(offsets.Offsets),
        TaskEndOffsets = Of(offsets.EndOffsets),
        Assignment = Of(member.Assigned),
        TargetAssignment = Of(target),
    };

    private static List<TaskOffset> Of(IReadOnlyDictionary<TaskId, long> offsets) =>
    [
        .. offsets.OrderBy(static offset => offset.Key.Subtopology, StringComparer.Ordinal).ThenBy(static offset => offset.Key.Partition)
            .Select(static offset => new TaskOffset { SubtopologyId = offset.Key.Subtopology, Partition = offset.Key.Partition, Offset = offset.Value }),
    ];

    private static Assignment Of(TaskSet tasks)
    {
        return new() { ActiveTasks = In(TaskRole.Active), StandbyTasks = In(TaskRole.Standby), WarmupTasks = In(TaskRole.Warmup) };

        List<TaskIds> In(TaskRole role) => tasks.ToList(role, static (id, partitions) => new TaskIds { SubtopologyId = id, Partitions = partitions });
    }
}
