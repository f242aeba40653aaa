using System.Collections.Immutable;
using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Wire;
using TopicPartitionsInfo = Barnabas.Protocol.GroupRecords.ShareGroupStatePartitionMetadataValue.TopicPartitionsInfo;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>Converts between share groups and their records, which have the types 10 to 15.</summary>
internal static class ShareRecords
{
    /// <summary>Our own tagged field, with the ids of <see cref="StatePartitions.Awaited"/>. Apache Kafka ignores it.</summary>
    private const int AwaitedTag = ExtensionTags.AwaitedShareState;

    private const int IdBytes = 16;

    public static IEnumerable<CoordinatorRecordType> Types =>
    [
        CoordinatorRecordType.Of<ShareGroupMemberMetadataKey, ShareGroupMemberMetadataValue>(ShareGroupMemberMetadataKey.RecordType),
        CoordinatorRecordType.Of<ShareGroupMetadataKey, ShareGroupMetadataValue>(ShareGroupMetadataKey.RecordType),
        CoordinatorRecordType.Of<ShareGroupTargetAssignmentMetadataKey, ShareGroupTargetAssignmentMetadataValue>(
            ShareGroupTargetAssignmentMetadataKey.RecordType),
        CoordinatorRecordType.Of<ShareGroupTargetAssignmentMemberKey, ShareGroupTargetAssignmentMemberValue>(ShareGroupTargetAssignmentMemberKey.RecordType),
        CoordinatorRecordType.Of<ShareGroupCurrentMemberAssignmentKey, ShareGroupCurrentMemberAssignmentValue>(ShareGroupCurrentMemberAssignmentKey.RecordType),
        CoordinatorRecordType.Of<ShareGroupStatePartitionMetadataKey, ShareGroupStatePartitionMetadataValue>(ShareGroupStatePartitionMetadataKey.RecordType),
    ];

    public static bool Includes(CoordinatorRecord record) =>
        record.Type >= ShareGroupMemberMetadataKey.RecordType && record.Type <= ShareGroupStatePartitionMetadataKey.RecordType;

    public static CoordinatorRecord Epoch(string groupId, int epoch, long metadataHash) =>
        EpochRecord(groupId, new() { Epoch = epoch, MetadataHash = metadataHash });

    public static CoordinatorRecord Member(string groupId, ShareMember member) => MemberRecord(
        groupId,
        member.Id,
        new() { RackId = member.RackId, ClientId = member.ClientId, ClientHost = member.ClientHost, SubscribedTopicNames = [.. member.Topics] });

    public static CoordinatorRecord Target(string groupId, string memberId, Assignment target) => TargetRecord(groupId, memberId, new()
    {
        TopicPartitions = [.. target.Topics.Select(static topic =>
            new ShareGroupTargetAssignmentMemberValue.TopicPartition { TopicId = topic.TopicId, Partitions = [.. topic.Partitions] })],
    });

    public static CoordinatorRecord TargetEpoch(string groupId, int epoch, long timestampMs) =>
        TargetEpochRecord(groupId, new() { AssignmentEpoch = epoch, AssignmentTimestamp = timestampMs });

    public static CoordinatorRecord CurrentAssignment(string groupId, ShareMember member) => CurrentAssignmentRecord(groupId, member.Id, new()
    {
        MemberEpoch = member.Epoch,
        PreviousMemberEpoch = member.PreviousEpoch,
        State = (sbyte)MemberState.Stable,
        AssignedPartitions = [.. member.Assigned.Topics.Select(static topic =>
            new ShareGroupCurrentMemberAssignmentValue.TopicPartitions { TopicId = topic.TopicId, Partitions = [.. topic.Partitions] })],
    });

    public static CoordinatorRecord State(string groupId, StatePartitions state)
    {
        byte[] awaited = [.. state.Awaited.SelectMany(static id => id.ToByteArray(bigEndian: true))];
        return StateRecord(groupId, new()
        {
            InitializingTopics = Named(state.Initializing),
            InitializedTopics = Named(state.Initialized),
            DeletingTopics =
                [.. state.Deleting.Select(id => new ShareGroupStatePartitionMetadataValue.TopicInfo { TopicId = id, TopicName = state.Names[id] })],
            UnknownTaggedFields = awaited is [] ? null : [new RawTaggedField(AwaitedTag, awaited)],
        });

        List<TopicPartitionsInfo> Named(Assignment partitions) => [.. partitions.Topics.Select(topic =>
            new TopicPartitionsInfo { TopicId = topic.TopicId, TopicName = state.Names[topic.TopicId], Partitions = [.. topic.Partitions] })];
    }

    /// <summary>Apache Kafka fails to load the partition unless the tombstones come in this order.</summary>
    public static void AppendMemberTombstones(Decision decision, string groupId, string memberId)
    {
        decision.Append(CurrentAssignmentRecord(groupId, memberId, null));
        decision.Append(TargetRecord(groupId, memberId, null));
        decision.Append(MemberRecord(groupId, memberId, null));
    }

    /// <summary>Here too Apache Kafka needs this order, and the tombstone of the target's epoch even if there never was such a record.</summary>
    public static void AppendTombstones(Decision decision, string groupId, IReadOnlyList<string> memberIds)
    {
        foreach (string memberId in memberIds)
        {
            AppendMemberTombstones(decision, groupId, memberId);
        }

        decision.Append(TargetEpochRecord(groupId, null));
        decision.Append(StateRecord(groupId, null));
        decision.Append(EpochRecord(groupId, null));
    }

    public static ShareMember With(ShareMember member, ShareGroupMemberMetadataValue value) => member with
    {
        RackId = value.RackId,
        ClientId = value.ClientId,
        ClientHost = value.ClientHost,
        Topics = ConsumerRecords.TopicNames(value.SubscribedTopicNames),
    };

    public static ShareMember With(ShareMember member, ShareGroupCurrentMemberAssignmentValue value) => member with
    {
        Epoch = value.MemberEpoch,
        PreviousEpoch = value.PreviousMemberEpoch,
        Assigned = Assignment.Of(value.AssignedPartitions.Select(static topic => (topic.TopicId, topic.Partitions.AsEnumerable()))),
    };

    public static Assignment FromRecord(ShareGroupTargetAssignmentMemberValue value) =>
        Assignment.Of(value.TopicPartitions.Select(static topic => (topic.TopicId, topic.Partitions.AsEnumerable())));

    public static StatePartitions FromRecord(ShareGroupStatePartitionMetadataValue value)
    {
        var names = value.DeletingTopics.Select(static topic => KeyValuePair.Create(topic.TopicId, topic.TopicName))
            .Concat(value.InitializingTopics.Concat(value.InitializedTopics).Select(static topic => KeyValuePair.Create(topic.TopicId, topic.TopicName)));
        byte[] awaited = value.UnknownTaggedFields?.Find(static field => field.Tag == AwaitedTag).Data.ToArray() ?? [];
        return new(
            Partitions(value.InitializingTopics),
            Partitions(value.InitializedTopics),
            [.. value.DeletingTopics.Select(static topic => topic.TopicId)],
            ImmutableDictionary<Guid, string>.Empty.SetItems(names))
        {
            Awaited = [.. awaited.Chunk(IdBytes).Where(static id => id.Length == IdBytes).Select(static id => new Guid(id, bigEndian: true))],
        };

        static Assignment Partitions(List<TopicPartitionsInfo> topics) =>
            Assignment.Of(topics.Select(static topic => (topic.TopicId, topic.Partitions.AsEnumerable())));
    }

    private static CoordinatorRecord EpochRecord(string groupId, ShareGroupMetadataValue? value) =>
        new(ShareGroupMetadataKey.RecordType, new ShareGroupMetadataKey { GroupId = groupId }, value, 0);

    private static CoordinatorRecord MemberRecord(string groupId, string memberId, ShareGroupMemberMetadataValue? value) =>
        new(ShareGroupMemberMetadataKey.RecordType, new ShareGroupMemberMetadataKey { GroupId = groupId, MemberId = memberId }, value, 0);

    private static CoordinatorRecord TargetRecord(string groupId, string memberId, ShareGroupTargetAssignmentMemberValue? value) =>
        new(ShareGroupTargetAssignmentMemberKey.RecordType, new ShareGroupTargetAssignmentMemberKey { GroupId = groupId, MemberId = memberId }, value, 0);

    private static CoordinatorRecord TargetEpochRecord(string groupId, ShareGroupTargetAssignmentMetadataValue? value) =>
        new(ShareGroupTargetAssignmentMetadataKey.RecordType, new ShareGroupTargetAssignmentMetadataKey { GroupId = groupId }, value, 0);

    private static CoordinatorRecord CurrentAssignmentRecord(string groupId, string memberId, ShareGroupCurrentMemberAssignmentValue? value) =>
        new(ShareGroupCurrentMemberAssignmentKey.RecordType, new ShareGroupCurrentMemberAssignmentKey { GroupId = groupId, MemberId = memberId }, value, 0);

    private static CoordinatorRecord StateRecord(string groupId, ShareGroupStatePartitionMetadataValue? value) =>
        new(ShareGroupStatePartitionMetadataKey.RecordType, new ShareGroupStatePartitionMetadataKey { GroupId = groupId }, value, 0);
}
