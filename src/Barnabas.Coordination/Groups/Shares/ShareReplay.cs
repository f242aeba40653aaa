using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// Replays the records of share groups. Compaction may have removed records that others built on, so each record must be understood by itself.
/// </summary>
internal static class ShareReplay
{
    public static void Replay(GroupTable groups, CoordinatorRecord record)
    {
        string id = GroupIdOf(record);
        if (groups.Find(id) is not ShareGroup group)
        {
            if (record.IsTombstone)
            {
                return;
            }

            groups.Put(group = new(id));
        }

        // Whether the group is settled does not depend on how far a member has followed its target.
        group.IsSettled &= record.Key is ShareGroupCurrentMemberAssignmentKey;
        switch (record.Key, record.Value)
        {
            case (_, ShareGroupMetadataValue value):
                (group.Epoch, group.MetadataHash) = (value.Epoch, value.MetadataHash);
                break;
            case (ShareGroupMetadataKey, null):
                groups.Remove(id);
                break;
            case (ShareGroupMemberMetadataKey key, ShareGroupMemberMetadataValue value):
                group.Members[key.MemberId] = ShareRecords.With(group.Members.GetValueOrDefault(key.MemberId) ?? new(key.MemberId), value);
                break;
            case (ShareGroupMemberMetadataKey key, null):
                group.Members.Remove(key.MemberId);
                break;
            case (ShareGroupCurrentMemberAssignmentKey key, ShareGroupCurrentMemberAssignmentValue value):
                group.Members[key.MemberId] = ShareRecords.With(group.Members.GetValueOrDefault(key.MemberId) ?? new(key.MemberId), value);
                break;
            case (ShareGroupCurrentMemberAssignmentKey key, null) when group.Members.TryGetValue(key.MemberId, out ShareMember? member):
                group.Members[key.MemberId] =
                    ShareRecords.With(member, new ShareGroupCurrentMemberAssignmentValue { MemberEpoch = -1, PreviousMemberEpoch = -1 });
                break;
            case (ShareGroupTargetAssignmentMemberKey key, ShareGroupTargetAssignmentMemberValue value):
                group.Targets[key.MemberId] = ShareRecords.FromRecord(value);
                break;
            case (ShareGroupTargetAssignmentMemberKey key, null):
                group.Targets.Remove(key.MemberId);
                break;
            case (_, ShareGroupTargetAssignmentMetadataValue value):
                (group.AssignmentEpoch, group.AssignmentTimestampMs) = (value.AssignmentEpoch, value.AssignmentTimestamp);
                break;
            case (ShareGroupTargetAssignmentMetadataKey, null):
                (group.AssignmentEpoch, group.AssignmentTimestampMs) = (-1, 0);
                break;
            case (_, ShareGroupStatePartitionMetadataValue value):
                group.State = ShareRecords.FromRecord(value);
                break;
            case (ShareGroupStatePartitionMetadataKey, null):
                group.State = StatePartitions.None;
                break;
        }
    }

    /// <summary>If the record of a group's epoch was skipped, the group continues from the highest epoch in its other records.</summary>
    public static void OnLoaded(GroupTable groups)
    {
        foreach (ShareGroup group in groups.Managed.OfType<ShareGroup>())
        {
            group.Epoch = group.Members.Values.Select(static member => member.Epoch).Append(group.AssignmentEpoch).Append(group.Epoch).Max();
        }
    }

    private static string GroupIdOf(CoordinatorRecord record) => record.Key switch
    {
        ShareGroupMetadataKey key => key.GroupId,
        ShareGroupMemberMetadataKey key => key.GroupId,
        ShareGroupCurrentMemberAssignmentKey key => key.GroupId,
        ShareGroupTargetAssignmentMemberKey key => key.GroupId,
        ShareGroupTargetAssignmentMetadataKey key => key.GroupId,
        ShareGroupStatePartitionMetadataKey key => key.GroupId,
        _ => throw new ArgumentException($"Type {record.Type} is not a record of share groups.", nameof(record)),
    };
}
