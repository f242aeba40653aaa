using System.Collections.Immutable;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Groups.Streams.Topologies;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;
using CurrentTasks = Barnabas.Protocol.GroupRecords.StreamsGroupCurrentMemberAssignmentValue.TaskIds;
using TargetTasks = Barnabas.Protocol.GroupRecords.StreamsGroupTargetAssignmentMemberValue.TaskIds;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>Converts between Streams groups and their records, of the types 17 and 19 to 23. A null value makes a tombstone.</summary>
internal static class StreamsRecords
{
    public static IEnumerable<CoordinatorRecordType> Types =>
    [
        CoordinatorRecordType.Of<StreamsGroupMetadataKey, StreamsGroupMetadataValue>(StreamsGroupMetadataKey.RecordType),
        CoordinatorRecordType.Of<StreamsGroupMemberMetadataKey, StreamsGroupMemberMetadataValue>(StreamsGroupMemberMetadataKey.RecordType),
        CoordinatorRecordType.Of<StreamsGroupTargetAssignmentMetadataKey, StreamsGroupTargetAssignmentMetadataValue>(
            StreamsGroupTargetAssignmentMetadataKey.RecordType),
        CoordinatorRecordType.Of<StreamsGroupTargetAssignmentMemberKey, StreamsGroupTargetAssignmentMemberValue>(
            StreamsGroupTargetAssignmentMemberKey.RecordType),
        CoordinatorRecordType.Of<StreamsGroupCurrentMemberAssignmentKey, StreamsGroupCurrentMemberAssignmentValue>(
            StreamsGroupCurrentMemberAssignmentKey.RecordType),
        CoordinatorRecordType.Of<StreamsGroupTopologyKey, StreamsGroupTopologyValue>(StreamsGroupTopologyKey.RecordType),
    ];

    /// <summary>Starts the group's next epoch. The epochs of topology descriptions belong to a plug-in of Apache Kafka, and are only carried over.</summary>
    public static CoordinatorRecord NextEpoch(
        StreamsGroup group,
        long metadataHash,
        int validatedTopologyEpoch,
        List<StreamsGroupMetadataValue.LastAssignmentConfig>? configs,
        long? emptySinceMs = null) =>
        Epoch(group.Id, new()
        {
            Epoch = group.Epoch + 1,
            MetadataHash = metadataHash,
            ValidatedTopologyEpoch = validatedTopologyEpoch,
            LastAssignmentConfigs = configs ?? [],
            StoredDescriptionTopologyEpoch = group.Metadata.StoredDescriptionTopologyEpoch,
            FailedDescriptionTopologyEpoch = group.Metadata.FailedDescriptionTopologyEpoch,
            UnknownTaggedFields = EmptySinceField.Of(emptySinceMs),
        });

    public static CoordinatorRecord Topology(string groupId, StreamsTopology? topology) =>
        new(StreamsGroupTopologyKey.RecordType, new StreamsGroupTopologyKey { GroupId = groupId }, topology?.Record, 0);

    public static CoordinatorRecord Member(string groupId, StreamsMember member) => Member(groupId, member.Id, new()
    {
        InstanceId = member.InstanceId,
        RackId = member.RackId,
        ClientId = member.ClientId,
        ClientHost = member.ClientHost,
        RebalanceTimeoutMs = member.RebalanceTimeoutMs,
        TopologyEpoch = member.TopologyEpoch,
        ProcessId = member.ProcessId,
        UserEndpoint = member.Endpoint is var (host, port) ? new() { Host = host, Port = port } : null,
        ClientTags = [.. member.ClientTags.Select(static tag => new StreamsGroupMemberMetadataValue.KeyValue { Key = tag.Key, Value = tag.Value })],
    });

    public static CoordinatorRecord Target(string groupId, string memberId, TaskSet? target) => new(
        StreamsGroupTargetAssignmentMemberKey.RecordType,
        new StreamsGroupTargetAssignmentMemberKey { GroupId = groupId, MemberId = memberId },
        target is null ? null : new StreamsGroupTargetAssignmentMemberValue
        {
            ActiveTasks = ToTarget(target, TaskRole.Active),
            StandbyTasks = ToTarget(target, TaskRole.Standby),
            WarmupTasks = ToTarget(target, TaskRole.Warmup),
        },
        0);

    public static CoordinatorRecord TargetEpoch(string groupId, int assignmentEpoch, long timestampMs) =>
        TargetEpoch(groupId, new() { AssignmentEpoch = assignmentEpoch, AssignmentTimestamp = timestampMs });

    public static CoordinatorRecord CurrentAssignment(string groupId, StreamsMember member) => CurrentAssignment(groupId, member.Id, new()
    {
        MemberEpoch = member.Epoch,
        PreviousMemberEpoch = member.PreviousEpoch,
        State = (sbyte)member.State,
        ActiveTasks = ToCurrent(member.Assigned, TaskRole.Active),
        StandbyTasks = ToCurrent(member.Assigned, TaskRole.Standby),
        WarmupTasks = ToCurrent(member.Assigned, TaskRole.Warmup),
        ActiveTasksPendingRevocation = ToCurrent(member.PendingRevocation, TaskRole.Active),
        StandbyTasksPendingRevocation = ToCurrent(member.PendingRevocation, TaskRole.Standby),
        WarmupTasksPendingRevocation = ToCurrent(member.PendingRevocation, TaskRole.Warmup),
    });

    /// <summary>Apache Kafka fails to load the partition unless all three tombstones come in this order, even if one of the records never existed.</summary>
    public static void AppendMemberTombstones(Decision decision, string groupId, string memberId)
    {
        decision.Append(CurrentAssignment(groupId, memberId, null));
        decision.Append(Target(groupId, memberId, null));
        decision.Append(Member(groupId, memberId, null));
    }

    /// <summary>Here too, Apache Kafka depends on the order.</summary>
    public static void AppendGroupTombstones(Decision decision, string groupId, IEnumerable<string> memberIds)
    {
        foreach (string memberId in memberIds)
        {
            AppendMemberTombstones(decision, groupId, memberId);
        }

        decision.Append(TargetEpoch(groupId, null));
        decision.Append(Epoch(groupId, null));
        decision.Append(Topology(groupId, null));
    }

    public static StreamsMember With(StreamsMember member, StreamsGroupMemberMetadataValue value) => member with
    {
        InstanceId = value.InstanceId,
        RackId = value.RackId,
        ClientId = value.ClientId,
        ClientHost = value.ClientHost,
        RebalanceTimeoutMs = value.RebalanceTimeoutMs,
        TopologyEpoch = value.TopologyEpoch,
        ProcessId = value.ProcessId,
        Endpoint = value.UserEndpoint is { } endpoint ? (endpoint.Host, endpoint.Port) : null,
        ClientTags = Sorted(value.ClientTags.Select(static tag => (tag.Key, tag.Value))),
    };

    public static StreamsMember With(StreamsMember member, StreamsGroupCurrentMemberAssignmentValue value) => member with
    {
        Epoch = value.MemberEpoch,
        PreviousEpoch = value.PreviousMemberEpoch,
        State = Enum.IsDefined((StreamsMemberState)value.State) ? (StreamsMemberState)value.State : StreamsMemberState.Unknown,
        Assigned = FromCurrent(value.ActiveTasks, value.StandbyTasks, value.WarmupTasks, value.MemberEpoch),
        PendingRevocation = FromCurrent(
            value.ActiveTasksPendingRevocation, value.StandbyTasksPendingRevocation, value.WarmupTasksPendingRevocation, value.MemberEpoch),
    };

    public static TaskSet FromRecord(StreamsGroupTargetAssignmentMemberValue value) =>
        TaskSet.Of(value.ActiveTasks, value.StandbyTasks, value.WarmupTasks, static tasks => (tasks.SubtopologyId, tasks.Partitions));

    public static ImmutableArray<(string Key, string Value)> Sorted(IEnumerable<(string Key, string Value)> tags) =>
        [.. tags.OrderBy(static tag => tag.Key, StringComparer.Ordinal)];

    private static CoordinatorRecord Epoch(string groupId, StreamsGroupMetadataValue? value) =>
        new(StreamsGroupMetadataKey.RecordType, new StreamsGroupMetadataKey { GroupId = groupId }, value, 0);

    private static CoordinatorRecord Member(string groupId, string memberId, StreamsGroupMemberMetadataValue? value) =>
        new(StreamsGroupMemberMetadataKey.RecordType, new StreamsGroupMemberMetadataKey { GroupId = groupId, MemberId = memberId }, value, 0);

    private static CoordinatorRecord TargetEpoch(string groupId, StreamsGroupTargetAssignmentMetadataValue? value) =>
        new(StreamsGroupTargetAssignmentMetadataKey.RecordType, new StreamsGroupTargetAssignmentMetadataKey { GroupId = groupId }, value, 0);

    private static CoordinatorRecord CurrentAssignment(string groupId, string memberId, StreamsGroupCurrentMemberAssignmentValue? value) =>
        new(StreamsGroupCurrentMemberAssignmentKey.RecordType, new StreamsGroupCurrentMemberAssignmentKey { GroupId = groupId, MemberId = memberId }, value, 0);

    private static List<TargetTasks> ToTarget(TaskSet tasks, TaskRole role) =>
        tasks.ToList(role, static (subtopology, partitions) => new TargetTasks { SubtopologyId = subtopology, Partitions = partitions });

    private static List<CurrentTasks> ToCurrent(TaskSet tasks, TaskRole role) => tasks.ToList(role, (subtopology, partitions) => new CurrentTasks
    {
        SubtopologyId = subtopology,
        Partitions = partitions,
        AssignmentEpochs = role == TaskRole.Active ? partitions.ConvertAll(partition => tasks.EpochOf(new(subtopology, partition))!.Value) : [],
    });

    /// <summary>Kafka before 4.2 wrote no epochs for tasks, so the member's epoch stands in for them.</summary>
    private static TaskSet FromCurrent(List<CurrentTasks> active, List<CurrentTasks> standby, List<CurrentTasks> warmup, int memberEpoch)
    {
        Dictionary<TaskId, int> epochs = [];
        foreach (CurrentTasks tasks in active.Where(static tasks => tasks.AssignmentEpochs?.Count == tasks.Partitions.Count))
        {
            foreach (var (partition, epoch) in tasks.Partitions.Zip(tasks.AssignmentEpochs!))
            {
                epochs[new(tasks.SubtopologyId, partition)] = epoch;
            }
        }

        return TaskSet.Of(active, standby, warmup, static tasks => (tasks.SubtopologyId, tasks.Partitions))
            .WithEpochs(task => epochs.GetValueOrDefault(task, Math.Max(memberEpoch, 0)));
    }
}
