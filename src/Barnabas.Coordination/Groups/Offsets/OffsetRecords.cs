using System.Buffers.Binary;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>Creates the records of committed offsets, in the versions that Kafka writes.</summary>
internal static class OffsetRecords
{
    /// <summary>The only version with an expiry time. It has neither leader epoch nor topic id.</summary>
    private const short ExpiringVersion = 1;

    private const short Version = 4;

    public static CoordinatorRecord Commit(in OffsetKey key, in CommittedOffset offset)
    {
        bool expires = offset.ExpireTimestampMs != CommittedOffset.NeverExpires;
        // Fields that the version does not have are left out here too, so that replaying the record now gives the same result as reading it later.
        OffsetCommitValue value = new()
        {
            Offset = offset.Offset,
            Metadata = offset.Metadata,
            CommitTimestamp = offset.CommitTimestampMs,
            ExpireTimestamp = offset.ExpireTimestampMs,
            LeaderEpoch = expires ? -1 : offset.LeaderEpoch,
            TopicId = expires ? Guid.Empty : offset.TopicId,
            UnknownTaggedFields = expires ? null : FieldsOf(offset),
        };
        return new(OffsetCommitKey.RecordType, Key(key), value, expires ? ExpiringVersion : Version);
    }

    public static CoordinatorRecord Tombstone(in OffsetKey key) => new(OffsetCommitKey.RecordType, Key(key), null, 0);

    /// <inheritdoc cref="CommittedOffset.KnownPartitions"/>
    public static int KnownPartitionsOf(OffsetCommitValue value) =>
        value.UnknownTaggedFields?.Find(static field => field.Tag == ExtensionTags.KnownPartitions) is { Data.Length: >= sizeof(int) } found
            ? Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(found.Data.Span))
            : 0;

    /// <inheritdoc cref="CommittedOffset.IsRecordedStart"/>
    public static bool IsRecordedStart(OffsetCommitValue value) =>
        value.UnknownTaggedFields?.Exists(static field => field.Tag == ExtensionTags.RecordedStart) == true;

    private static List<RawTaggedField>? FieldsOf(in CommittedOffset offset)
    {
        List<RawTaggedField>? fields = offset.KnownPartitions == 0 ? null : [KnownPartitionsField(offset.KnownPartitions)];
        if (offset.IsRecordedStart)
        {
            (fields ??= []).Add(new RawTaggedField(ExtensionTags.RecordedStart, ReadOnlyMemory<byte>.Empty));
        }

        return fields;
    }

    private static RawTaggedField KnownPartitionsField(int count)
    {
        byte[] data = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(data, count);
        return new RawTaggedField(ExtensionTags.KnownPartitions, data);
    }

    private static OffsetCommitKey Key(in OffsetKey key) => new() { Group = key.Group, Topic = key.Topic, Partition = key.Partition };
}
