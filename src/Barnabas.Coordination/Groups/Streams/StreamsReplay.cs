using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>
/// Replays the records of Streams groups. Compaction may have removed records that others built on, so each must be understood by itself. It may also have
/// removed the tombstone of a classic group, or left offsets before the group's records, so a record replaces a group of another type. Owned by the shard's
/// loop.
/// </summary>
internal sealed class StreamsReplay(GroupTable groups)
{
    private StreamsGroup? _expected;

    /// <summary>If the record of a group's epoch was skipped, the group continues from the highest epoch in its other records.</summary>
    public static void OnLoaded(GroupTable groups)
    {
        foreach (StreamsGroup group in groups.Managed.OfType<StreamsGroup>())
        {
            int epoch = group.Members.Values.Select(static member => member.Epoch).Append(group.AssignmentEpoch).Max();
            group.Metadata = epoch > group.Epoch ? new() { Epoch = epoch } : group.Metadata;
        }
    }

    /// <summary>Makes the decision's records fill this new group, so that it keeps the state that is not recorded.</summary>
    public void Expect(StreamsGroup group, Decision decision)
    {
        _expected = group;
        decision.OnFailed((_, _) => _expected = _expected == group ? null : _expected);
    }

    public void Replay(CoordinatorRecord record)
    {
        switch (record.Key)
        {
            case StreamsGroupMetadataKey key:
                Replay(GroupFor(key.GroupId, record), (StreamsGroupMetadataValue?)record.Value);
                break;
            case StreamsGroupTopologyKey key:
                GroupFor(key.GroupId, record)?.Topology = record.Value is StreamsGroupTopologyValue topology ? new(topology) : null;
                break;
            case StreamsGroupMemberMetadataKey key:
                Replay(GroupFor(key.GroupId, record), key.MemberId, (StreamsGroupMemberMetadataValue?)record.Value);
                break;
            case StreamsGroupTargetAssignmentMetadataKey key:
                Replay(GroupFor(key.GroupId, record), (StreamsGroupTargetAssignmentMetadataValue?)record.Value);
                break;
            case StreamsGroupTargetAssignmentMemberKey key:
                Replay(GroupFor(key.GroupId, record), key.MemberId, (StreamsGroupTargetAssignmentMemberValue?)record.Value);
                break;
            case StreamsGroupCurrentMemberAssignmentKey key:
                Replay(GroupFor(key.GroupId, record), key.MemberId, (StreamsGroupCurrentMemberAssignmentValue?)record.Value);
                break;
            default:
                throw new ArgumentException($"Type {record.Type} is not a record of Streams groups.", nameof(record));
        }
    }

    private static void Replay(StreamsGroup? group, string memberId, StreamsGroupMemberMetadataValue? value)
    {
        if (value is null)
        {
            group?.RemoveMember(memberId);
        }
        else
        {
            group!.Put(StreamsRecords.With(group.FindMember(memberId) ?? new(memberId), value));
        }
    }

    private static void Replay(StreamsGroup? group, StreamsGroupTargetAssignmentMetadataValue? value)
    {
        group?.AssignmentEpoch = value?.AssignmentEpoch ?? StreamsGroup.FirstEpoch;
        group?.AssignmentTimestampMs = value?.AssignmentTimestamp ?? 0;
    }

    private static void Replay(StreamsGroup? group, string memberId, StreamsGroupTargetAssignmentMemberValue? value)
    {
        if (value is null)
        {
            group?.Targets.Remove(memberId);
        }
        else
        {
            group!.Targets[memberId] = StreamsRecords.FromRecord(value);
        }
    }

    private static void Replay(StreamsGroup? group, string memberId, StreamsGroupCurrentMemberAssignmentValue? value)
    {
        if (value is not null)
        {
            group!.Put(StreamsRecords.With(group.FindMember(memberId) ?? new(memberId), value));
        }
        else if (group?.FindMember(memberId) is { } member)
        {
            group.Put(member with { Epoch = HeartbeatRules.LeaveEpoch, Assigned = TaskSet.Empty, PendingRevocation = TaskSet.Empty });
        }
    }

    private void Replay(StreamsGroup? group, StreamsGroupMetadataValue? value)
    {
        if (value is not null)
        {
            group!.Metadata = value;
        }
        else if (group is not null)
        {
            groups.Remove(group.Id);
        }
    }

    /// <summary>Finds the group of a record and creates it if needed, except for a tombstone, which needs no group.</summary>
    private StreamsGroup? GroupFor(string id, CoordinatorRecord record)
    {
        StreamsGroup? group = groups.Find(id) as StreamsGroup;
        if (group is null && !record.IsTombstone)
        {
            (group, _expected) = (_expected?.Id == id ? _expected : new(id), null);
            groups.Put(group);
        }

        return group;
    }
}
