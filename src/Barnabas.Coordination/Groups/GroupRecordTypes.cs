using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Groups;

/// <summary>The types of records in <c>__consumer_offsets</c> that a group shard handles.</summary>
internal static class GroupRecordTypes
{
    public static CoordinatorRecordCodec Codec { get; } = new(
    [
        CoordinatorRecordType.Of<LegacyOffsetCommitKey, LegacyOffsetCommitValue>(LegacyOffsetCommitKey.RecordType),
        CoordinatorRecordType.Of<OffsetCommitKey, OffsetCommitValue>(OffsetCommitKey.RecordType),
        CoordinatorRecordType.Of<GroupMetadataKey, GroupMetadataValue>(GroupMetadataKey.RecordType),
        CoordinatorRecordType.Of<ConsumerGroupMetadataKey, ConsumerGroupMetadataValue>(ConsumerGroupMetadataKey.RecordType),
        CoordinatorRecordType.Of<ConsumerGroupPartitionMetadataKey, ConsumerGroupPartitionMetadataValue>(ConsumerGroupPartitionMetadataKey.RecordType),
        CoordinatorRecordType.Of<ConsumerGroupMemberMetadataKey, ConsumerGroupMemberMetadataValue>(ConsumerGroupMemberMetadataKey.RecordType),
        CoordinatorRecordType.Of<ConsumerGroupTargetAssignmentMetadataKey, ConsumerGroupTargetAssignmentMetadataValue>(ConsumerGroupTargetAssignmentMetadataKey.RecordType),
        CoordinatorRecordType.Of<ConsumerGroupTargetAssignmentMemberKey, ConsumerGroupTargetAssignmentMemberValue>(ConsumerGroupTargetAssignmentMemberKey.RecordType),
        CoordinatorRecordType.Of<ConsumerGroupCurrentMemberAssignmentKey, ConsumerGroupCurrentMemberAssignmentValue>(ConsumerGroupCurrentMemberAssignmentKey.RecordType),
        CoordinatorRecordType.Of<ConsumerGroupRegularExpressionKey, ConsumerGroupRegularExpressionValue>(ConsumerGroupRegularExpressionKey.RecordType),

        // Earlier releases did not read these values, and so opened partitions that have them in any format.
        .. ShareRecords.Types.Concat(StreamsRecords.Types).Select(static type => type with { IsSkippable = true }),
    ]);
}
