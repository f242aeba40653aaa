using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Groups;

/// <summary>Estimates the memory of groups, in bytes. Stateless; runs on the groups' shard.</summary>
internal static class GroupSizes
{
    public const int EmptyGroup = 3072;
    public const int Member = 1536;

    /// <summary>A classic group without members, with its entries in the tables of groups, of offsets and of the budget.</summary>
    public const int OffsetsOnlyGroup = 512;

    /// <summary>A group's table of the offsets in one topic, without them.</summary>
    public const int Topic = 176;

    /// <summary>A fetched offset, an assigned partition or a task.</summary>
    public const int Partition = 96;

    /// <summary>An offset of an open transaction is in three tables.</summary>
    public const int PendingOffset = 512;

    private const long AssignedTopic = 512;
    private const int EmptyRecord = 192;
    private const long Listed = 80;

    public static IEnumerable<(string Key, long Bytes)> Of(GroupShard shard) => shard.Groups.All.Select(
        group => (group.Id, OverheadOf(group) + Text(group.Id) + MembersOf(group) + OffsetsOf(shard.Offsets, group.Id)));

    /// <summary>A description shares the members' strings and bytes.</summary>
    public static long OfDescription(GroupShard shard, string id) => shard.Groups.Find(id) is { } group ? MembersOf(group) / 8 : 0;

    public static long OfFetchedOffsets(GroupShard shard, string id) =>
        shard.Offsets.Committed.Of(id).Values.Sum(static topic => (topic.Count + 1L) * Partition);

    public static long OfList(GroupShard shard) => shard.Groups.All.Sum(static _ => Listed);

    /// <summary>A string, and its entry in a table.</summary>
    public static long Text(string? text) => string.IsNullOrEmpty(text) ? 0 : 64 + (sizeof(char) * text.Length);

    public static long Texts(IEnumerable<string?>? texts) => texts?.Sum(Text) ?? 0;

    /// <summary>Opaque bytes are kept in the member and in the group's last record.</summary>
    public static long Opaque(ReadOnlyMemory<byte> bytes) => 2L * bytes.Length;

    public static long OfProtocol(string name, ReadOnlyMemory<byte> metadata) => 64 + Text(name) + Opaque(metadata);

    /// <summary>A message that is kept in parsed form, with tables that are derived from it.</summary>
    public static long Parsed(IMessage message, short version)
    {
        using var writer = new MessageWriter { LongStrings = LongStrings.Shorten };
        message.Encode(writer, version);
        return 16L * writer.Position;
    }

    public static long Of(ClassicMember member) =>
        Member + Texts([member.Id, member.InstanceId, member.ClientId, member.ProtocolType]) + Of(member.Protocols);

    public static long Of(ConsumerMember member) =>
        Member + Texts([member.Id, member.InstanceId, member.RackId, member.ClientId, member.SubscribedRegex])
        + Texts(member.SubscribedTopics) + Of(member.Classic?.Protocols ?? []);

    public static long Of(ShareMember member) => Member + Texts([member.Id, member.RackId, member.ClientId]) + Texts(member.Topics);

    public static long Of(StreamsMember member) =>
        Member + Texts([member.Id, member.InstanceId, member.RackId, member.ClientId, member.ProcessId, member.Endpoint?.Host])
        + member.ClientTags.Sum(static tag => Text(tag.Key) + Text(tag.Value));

    private static long Of(IEnumerable<ClassicProtocol> protocols) =>
        protocols.Sum(static protocol => OfProtocol(protocol.Name, protocol.Metadata));

    private static long OverheadOf(Group group) => group switch
    {
        ClassicGroup { HasTables: false, Recorded: null } => OffsetsOnlyGroup,
        ClassicGroup { HasTables: false } => OffsetsOnlyGroup + EmptyRecord + Texts([group.Id, group.ProtocolType]),
        _ => EmptyGroup,
    };

    private static long MembersOf(Group group) => group switch
    {
        ClassicGroup classic => classic.Members.Sum(static member => Of(member) + Opaque(member.Assignment))
            + classic.PendingMembers.Sum(static id => Member + Text(id)),
        ConsumerGroup consumers => consumers.Members.Values.Sum(Of)
            + consumers.Targets.Values.Sum(static target => ((long)target.Count * Partition) + (target.Topics.Length * AssignedTopic)),
        ShareGroup shares => shares.Members.Values.Sum(static member => Of(member) + ((long)member.Assigned.Count * sizeof(long))),
        StreamsGroup streams => streams.Members.Values.Sum(static member => Of(member) + ((long)member.Assigned.Count * Partition))
            + streams.TaskOffsets.Values.Sum(static tasks => (long)(tasks.Offsets.Count + tasks.EndOffsets.Count) * Partition)
            + (streams.Topology is { } topology ? Parsed(topology.Record, 0) : 0),
        _ => 0,
    };

    private static long OffsetsOf(GroupOffsets offsets, string group)
    {
        long bytes = 0;
        foreach (PartitionOffsets topic in offsets.Committed.Of(group).Values)
        {
            bytes += Topic + ((long)topic.Capacity * PartitionOffsets.BytesPerOffset);
            for (int i = 0; i < topic.Count; i++)
            {
                bytes += Text(topic[i].Metadata);
            }
        }

        foreach (OffsetKey key in offsets.Pending.Of(group))
        {
            bytes += offsets.Pending.Of(key).Sum(static offset => PendingOffset + Text(offset.Metadata));
        }

        return bytes;
    }
}
