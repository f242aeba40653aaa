using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups.Foreign;

/// <summary>The records of Streams groups. Their values are not read, so a newer version of them cannot stop a load.</summary>
internal static class ForeignRecords
{
    public static IEnumerable<CoordinatorRecordType> Types =>
    [
        TypeOf<StreamsGroupMetadataKey>(StreamsGroupMetadataKey.RecordType),
        TypeOf<StreamsGroupMemberMetadataKey>(StreamsGroupMemberMetadataKey.RecordType),
        TypeOf<StreamsGroupTargetAssignmentMetadataKey>(StreamsGroupTargetAssignmentMetadataKey.RecordType),
        TypeOf<StreamsGroupTargetAssignmentMemberKey>(StreamsGroupTargetAssignmentMemberKey.RecordType),
        TypeOf<StreamsGroupCurrentMemberAssignmentKey>(StreamsGroupCurrentMemberAssignmentKey.RecordType),
        TypeOf<StreamsGroupTopologyKey>(StreamsGroupTopologyKey.RecordType),
    ];

    /// <summary>Returns null for the key of any other record.</summary>
    public static ForeignKey? KeyOf(IMessage message) => message switch
    {
        StreamsGroupMetadataKey key => new(GroupType.Streams, key.GroupId, StreamsGroupMetadataKey.RecordType),
        StreamsGroupMemberMetadataKey key => new(GroupType.Streams, key.GroupId, StreamsGroupMemberMetadataKey.RecordType, key.MemberId),
        StreamsGroupTargetAssignmentMetadataKey key => new(GroupType.Streams, key.GroupId, StreamsGroupTargetAssignmentMetadataKey.RecordType),
        StreamsGroupTargetAssignmentMemberKey key => new(GroupType.Streams, key.GroupId, StreamsGroupTargetAssignmentMemberKey.RecordType, key.MemberId),
        StreamsGroupCurrentMemberAssignmentKey key => new(GroupType.Streams, key.GroupId, StreamsGroupCurrentMemberAssignmentKey.RecordType, key.MemberId),
        StreamsGroupTopologyKey key => new(GroupType.Streams, key.GroupId, StreamsGroupTopologyKey.RecordType),
        _ => null,
    };

    /// <summary>
    /// The tombstones that end a group. Apache Kafka fails to load the partition unless they come in this order, and it needs those of the assignments even
    /// if there never was such a record.
    /// </summary>
    public static CoordinatorRecord[] Tombstones(string id, IReadOnlyList<string> members) =>
    [
        .. members.Select(member => Tombstone(StreamsGroupCurrentMemberAssignmentKey.RecordType, new StreamsGroupCurrentMemberAssignmentKey { GroupId = id, MemberId = member })),
        .. members.Select(member => Tombstone(StreamsGroupTargetAssignmentMemberKey.RecordType, new StreamsGroupTargetAssignmentMemberKey { GroupId = id, MemberId = member })),
        Tombstone(StreamsGroupTargetAssignmentMetadataKey.RecordType, new StreamsGroupTargetAssignmentMetadataKey { GroupId = id }),
        .. members.Select(member => Tombstone(StreamsGroupMemberMetadataKey.RecordType, new StreamsGroupMemberMetadataKey { GroupId = id, MemberId = member })),
        Tombstone(StreamsGroupMetadataKey.RecordType, new StreamsGroupMetadataKey { GroupId = id }),
        Tombstone(StreamsGroupTopologyKey.RecordType, new StreamsGroupTopologyKey { GroupId = id }),
    ];

    private static CoordinatorRecord Tombstone(short type, IMessage key) => new(type, key, null, 0);

    private static CoordinatorRecordType TypeOf<TKey>(short number)
        where TKey : IMessageType<TKey>, new() => new(number, TKey.HighestVersion, static () => new TKey(), 0, short.MaxValue, static () => new UnreadValue());

    private sealed class UnreadValue : IMessage
    {
        public void Decode(ref MessageReader reader, short version)
        {
            // It only matters that the record is not a tombstone.
        }

        public void Encode(MessageWriter writer, short version) => throw new NotSupportedException("Only tombstones are written for Streams groups.");
    }
}
