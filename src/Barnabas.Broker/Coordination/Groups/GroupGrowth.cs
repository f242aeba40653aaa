using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Protocol.Messages;
using static Barnabas.Broker.Groups.GroupSizes;

namespace Barnabas.Broker.Groups;

/// <summary>
/// Estimates the bytes that a request adds to its group. One that only replaces state adds none, so members go on sending
/// heartbeats and commits, and can leave, when the memory budget is used up. Stateless; runs on the group's shard.
/// </summary>
internal static class GroupGrowth
{
    public static long By(JoinGroupRequest request, GroupShard shard, ClientOrigin origin)
    {
        long size = Member + Texts([request.MemberId, request.GroupInstanceId, origin.ClientId, request.ProtocolType])
            + request.Protocols.Sum(static protocol => OfProtocol(protocol.Name, protocol.Metadata));
        return size + shard.Groups.Find(request.GroupId) switch
        {
            ClassicGroup group when group.FindMember(request.MemberId) is { } member => -Of(member),
            ConsumerGroup group when group.Members.TryGetValue(request.MemberId, out var member) => -Of(member),
            _ => NewGroup(shard, request.GroupId),
        };
    }

    public static long By(SyncGroupRequest request, GroupShard shard) =>
        request.Assignments.Count > 0 && shard.Groups.Find(request.GroupId) is ClassicGroup group
            ? request.Assignments.Sum(static given => Opaque(given.Assignment))
                - (group.Recorded?.Members.Sum(static member => Opaque(member.Assignment)) ?? 0)
            : 0;

    public static long By(ConsumerGroupHeartbeatRequest request, GroupShard shard, ClientOrigin origin)
    {
        long size = Text(request.InstanceId) + Text(request.RackId) + Text(request.SubscribedTopicRegex) + Text(origin.ClientId)
            + Texts(request.SubscribedTopicNames);
        var known = (shard.Groups.Find(request.GroupId) as ConsumerGroup)?.Members.GetValueOrDefault(request.MemberId);
        return ByHeartbeat(shard, request.GroupId, request.MemberId, request.MemberEpoch, size, known is null ? null : Of(known));
    }

    public static long By(ShareGroupHeartbeatRequest request, GroupShard shard, ClientOrigin origin)
    {
        long size = Text(request.RackId) + Text(origin.ClientId) + Texts(request.SubscribedTopicNames);
        var known = (shard.Groups.Find(request.GroupId) as ShareGroup)?.Members.GetValueOrDefault(request.MemberId);
        return ByHeartbeat(shard, request.GroupId, request.MemberId, request.MemberEpoch, size, known is null ? null : Of(known));
    }

    public static long By(StreamsGroupHeartbeatRequest request, GroupShard shard, ClientOrigin origin)
    {
        var group = shard.Groups.Find(request.GroupId) as StreamsGroup;
        var reported = group?.TaskOffsets.GetValueOrDefault(request.MemberId);
        long newOffsets = Math.Max((request.TaskOffsets?.Count ?? 0) - (reported?.Offsets.Count ?? 0), 0)
            + Math.Max((request.TaskEndOffsets?.Count ?? 0) - (reported?.EndOffsets.Count ?? 0), 0);
        long size = Texts([request.InstanceId, request.RackId, request.ProcessId, request.UserEndpoint?.Host, origin.ClientId])
            + (request.ClientTags?.Sum(static tag => Text(tag.Key) + Text(tag.Value)) ?? 0)
            + (newOffsets * Partition)
            + (request.Topology is not null && group?.Topology is null ? Parsed(request, origin.ApiVersion) : 0);
        var known = group?.Members.GetValueOrDefault(request.MemberId);
        return ByHeartbeat(shard, request.GroupId, request.MemberId, request.MemberEpoch, size, known is null ? null : Of(known));
    }

    public static long By(OffsetCommitRequest request, GroupShard shard)
    {
        long growth = NewGroup(shard, request.GroupId, OffsetsOnlyGroup);
        foreach (var topic in request.Topics)
        {
            PartitionOffsets? known = shard.Offsets.Committed.Of(request.GroupId).GetValueOrDefault(topic.Name);
            growth += known is null ? Topic : 0;
            foreach (var partition in topic.Partitions)
            {
                growth += ByOffset(known, partition.PartitionIndex, partition.CommittedMetadata, PartitionOffsets.BytesPerOffset);
            }
        }

        return growth;
    }

    public static long By(TxnOffsetCommitRequest request, GroupShard shard)
    {
        long growth = NewGroup(shard, request.GroupId, OffsetsOnlyGroup);
        foreach (var topic in request.Topics)
        {
            PartitionOffsets? committed = shard.Offsets.Committed.Of(request.GroupId).GetValueOrDefault(topic.Name);
            foreach (var partition in topic.Partitions)
            {
                // Each open transaction has an offset of its own.
                bool isPending = shard.Offsets.Pending.Contains(new OffsetKey(request.GroupId, topic.Name, partition.PartitionIndex));
                growth += ByOffset(isPending ? null : committed, partition.PartitionIndex, partition.CommittedMetadata, PendingOffset);
            }
        }

        return growth;
    }

    private static long ByOffset(PartitionOffsets? known, int partition, string? metadata, int bytesIfNew) =>
        known is not null && known.TryGet(partition, out CommittedOffset old)
            ? Math.Max(Text(metadata) - Text(old.Metadata), 0)
            : bytesIfNew + Text(metadata);

    private static long ByHeartbeat(GroupShard shard, string group, string member, int epoch, long fields, long? known)
    {
        bool isLeavingOrUnknown = epoch < 0 || (epoch > 0 && known is null);
        return isLeavingOrUnknown ? 0 : NewGroup(shard, group) + Member + Text(member) + fields - (known ?? 0);
    }

    private static long NewGroup(GroupShard shard, string id, int bytes = EmptyGroup) =>
        shard.Groups.Find(id) is null ? bytes + Text(id) : 0;
}
