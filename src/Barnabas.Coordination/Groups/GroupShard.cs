using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Administration;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups;

/// <summary>
/// The group coordinator of one partition of <c>__consumer_offsets</c>. It routes requests, records, timers and catalog changes to the module
/// responsible and decides nothing itself. Owned by its partition's loop.
/// </summary>
internal sealed class GroupShard : ICoordinatorShard
{
    public GroupShard(IGroupConfiguration configuration, Random random, GroupEvents events, IShareGroupHost shareHost)
    {
        Classic = new(Groups, configuration, random, events);
        Consumers = new(Groups, configuration, random, events, Classic);
        Offsets = new(Groups, configuration, static id => new ClassicGroup(id), events.Logger);
        TransactionalOffsets = new(Groups, Offsets.Deleted, Offsets.Added, configuration);
        Shares = new(Groups, shareHost, events);
        Administration = new(Groups, Offsets, Classic, events.Logger) { Shares = Shares.Offsets };
        Streams = new(Groups, configuration, events, Classic);
        Silence = new(Groups, configuration);
    }

    public GroupTable Groups { get; } = new();

    public ClassicMembership Classic { get; }

    public ConsumerMembership Consumers { get; }

    public GroupOffsets Offsets { get; }

    public GroupAdministration Administration { get; }

    internal TransactionalOffsets TransactionalOffsets { get; }

    internal ShareMembership Shares { get; }

    internal StreamsMembership Streams { get; }

    internal MemberSilence Silence { get; }

    public ErrorCode ErrorIfTooLarge(Decision decision) =>
        decision.Records is [.., { Key: OffsetCommitKey }] ? ErrorCode.InvalidCommitOffsetSize : ErrorCode.GroupMaxSizeReached;

    public void Join(Decision decision, ClientOrigin origin, JoinGroupRequest request, PendingReply<JoinGroupResponse> reply)
    {
        if (Groups.Find(request.GroupId) is ConsumerGroup { IsEmpty: false } group)
        {
            Consumers.Join(decision, group, origin, request, reply);
        }
        else
        {
            Classic.Join(decision, origin, request, reply);
        }
    }

    public void Sync(Decision decision, ClientOrigin origin, SyncGroupRequest request, PendingReply<SyncGroupResponse> reply)
    {
        if (Groups.Find(request.GroupId) is ConsumerGroup group)
        {
            Consumers.Sync(decision, group, request, reply);
        }
        else
        {
            Classic.Sync(decision, origin, request, reply);
        }
    }

    public void Heartbeat(Decision decision, ClientOrigin origin, HeartbeatRequest request, PendingReply<HeartbeatResponse> reply)
    {
        if (Groups.Find(request.GroupId) is ConsumerGroup group)
        {
            Consumers.Heartbeat(decision, group, request, reply);
        }
        else
        {
            Classic.Heartbeat(decision, origin, request, reply);
        }
    }

    public void Leave(Decision decision, ClientOrigin origin, LeaveGroupRequest request, PendingReply<LeaveGroupResponse> reply)
    {
        if (Groups.Find(request.GroupId) is ConsumerGroup group)
        {
            Consumers.Leave(decision, group, origin, request, reply);
        }
        else
        {
            Classic.Leave(decision, origin, request, reply);
        }
    }

    public void Replay(CoordinatorRecord record, long offset, long producerId, short producerEpoch)
    {
        switch (record.Key)
        {
            case OffsetCommitKey key:
                Offsets.Replay(key, (OffsetCommitValue?)record.Value, offset, producerId);
                break;
            case LegacyOffsetCommitKey key:
                Offsets.Replay(key, (LegacyOffsetCommitValue?)record.Value, offset, producerId);
                break;
            case GroupMetadataKey key:
                Classic.Replay(key, (GroupMetadataValue?)record.Value, offset);
                break;
            case ConsumerGroupMetadataKey or ConsumerGroupPartitionMetadataKey or ConsumerGroupMemberMetadataKey
                or ConsumerGroupTargetAssignmentMetadataKey or ConsumerGroupTargetAssignmentMemberKey
                or ConsumerGroupCurrentMemberAssignmentKey or ConsumerGroupRegularExpressionKey:
                Consumers.Replay(record);
                if (record is { IsTombstone: true, Key: ConsumerGroupMetadataKey ended })
                {
                    Classic.OnConsumerGroupEnded(ended.GroupId, offset);
                }

                break;
            case var _ when ShareRecords.Includes(record):
                ShareReplay.Replay(Groups, record);
                break;
            case StreamsGroupMetadataKey or StreamsGroupTopologyKey or StreamsGroupMemberMetadataKey or StreamsGroupTargetAssignmentMetadataKey
                or StreamsGroupTargetAssignmentMemberKey or StreamsGroupCurrentMemberAssignmentKey:
                Streams.Replay(record);
                break;
            default:
                throw new InvalidOperationException($"A record of type {record.Type} at offset {offset} belongs to no module of the group coordinator.");
        }
    }

    public void ReplayTransactionEnd(long producerId, short producerEpoch, bool committed) => Offsets.ReplayTransactionEnd(producerId, committed);

    public void OnLoaded(Decision decision)
    {
        ShareReplay.OnLoaded(Groups);
        StreamsReplay.OnLoaded(Groups);
        Classic.OnLoaded(decision);
        Consumers.OnLoaded(decision);
        Shares.OnLoaded(decision);
        Offsets.OnLoaded(decision);
        Streams.OnLoaded(decision);
    }

    public void OnUnloaded(Decision decision)
    {
        Shares.OnUnloaded();
        Classic.OnUnloaded(decision);
    }

    public void OnTimer(TimerKey timer, Decision decision)
    {
        switch (timer.Kind)
        {
            case GroupTimer.ClassicSession or GroupTimer.ClassicPendingMember or GroupTimer.ClassicJoin or GroupTimer.ClassicSync:
                Classic.OnTimer(timer, decision);
                break;
            case GroupTimer.ConsumerSession or GroupTimer.ConsumerRevocation or GroupTimer.ConsumerJoin or GroupTimer.ConsumerSync:
                Consumers.OnTimer(timer, decision);
                break;
            case GroupTimer.ShareSession or GroupTimer.ShareTopicDeleted:
                Shares.OnTimer(timer, decision);
                break;
            case GroupTimer.Expiry:
                Offsets.OnTimer(timer, decision);
                break;
            case GroupTimer.StreamsSession or GroupTimer.StreamsRevocation:
                Streams.OnTimer(timer, decision);
                break;
            default:
                throw new InvalidOperationException($"A timer of kind {timer.Kind} belongs to no module of the group coordinator.");
        }
    }

    public void OnCatalog(CatalogChange change, Decision decision)
    {
        Consumers.OnCatalog(change, decision);
        Shares.OnCatalog(change, decision);
        Streams.OnCatalog(change);
        Offsets.OnCatalog(change, decision);
    }
}
