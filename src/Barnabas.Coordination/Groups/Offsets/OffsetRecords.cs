using System.Text;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>Creates the records of committed offsets, in the versions that Kafka writes.</summary>
internal static class OffsetRecords
{
    /// <summary>The only version with an expiry time. It has neither leader epoch nor topic id.</summary>
    private const short ExpiringVersion = 1;

    public const short Version = 4;

    /// <summary>An upper bound for the bytes of a record, or of a displaced offset, apart from its strings.</summary>
    private const int OverheadBytes = 80;

    public static CoordinatorRecord Commit(in OffsetKey key, in CommittedOffset offset)
    {
        short version = offset.ExpireTimestampMs == CommittedOffset.NeverExpires ? Version : ExpiringVersion;
        return new(OffsetCommitKey.RecordType, Key(key), ValueOf(offset), version);
    }

    public static OffsetCommitValue ValueOf(in CommittedOffset offset)
    {
        bool expires = offset.ExpireTimestampMs != CommittedOffset.NeverExpires;
        // Fields that the version does not have are left out here too, so that replaying the record now gives the same result as reading it later.
        return new()
        {
            Offset = offset.Offset,
            Metadata = offset.Metadata,
            CommitTimestamp = offset.CommitTimestampMs,
            ExpireTimestamp = offset.ExpireTimestampMs,
            LeaderEpoch = expires ? -1 : offset.LeaderEpoch,
            TopicId = expires ? Guid.Empty : offset.TopicId,
            UnknownTaggedFields = offset.Displaced?.ToFields(),
        };
    }

    public static int MaxBytes(in OffsetKey key, in CommittedOffset offset) =>
        Encoding.UTF8.GetByteCount(key.Group) + Encoding.UTF8.GetByteCount(key.Topic) + MaxBytes(offset);

    public static CoordinatorRecord Tombstone(in OffsetKey key) => new(OffsetCommitKey.RecordType, Key(key), null, 0);

    private static int MaxBytes(in CommittedOffset offset) =>
        OverheadBytes + Encoding.UTF8.GetByteCount(offset.Metadata) + (offset.Displaced is { } displaced ? MaxBytes(displaced.Value) : 0);

    private static OffsetCommitKey Key(in OffsetKey key) => new() { Group = key.Group, Topic = key.Topic, Partition = key.Partition };
}
