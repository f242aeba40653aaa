using Barnabas.Protocol.GroupRecords;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// An offset that a group has committed. Immutable. A plain struct with -1 for "none", because a shard holds hundreds of thousands of them.
/// </summary>
internal readonly record struct CommittedOffset
{
    public const long NeverExpires = -1;

    public required long Offset { get; init; }

    /// <summary>The leader epoch of the last consumed record, or -1 if the client did not send it.</summary>
    public int LeaderEpoch { get; init; }

    public required string Metadata { get; init; }

    public required long CommitTimestampMs { get; init; }

    /// <summary>Set by clients that still choose the retention themselves (versions 2 to 4), otherwise <see cref="NeverExpires"/>.</summary>
    public long ExpireTimestampMs { get; init; }

    /// <summary>The id of the topic, which distinguishes it from earlier topics of the same name. Empty in records that are older than topic ids.</summary>
    public Guid TopicId { get; init; }

    /// <summary>The partitions from this number on were added while the group had offsets in the topic. 0 if the record does not say.</summary>
    public int KnownPartitions { get; init; }

    /// <summary>Whether the coordinator has recorded the start of an empty or added partition, and no client has committed there since.</summary>
    public bool IsRecordedStart { get; init; }

    /// <summary>The offset of this record in the coordinator's partition.</summary>
    public required long RecordOffset { get; init; }

    public static CommittedOffset FromRecord(OffsetCommitValue value, long recordOffset) => new()
    {
        Offset = value.Offset,
        LeaderEpoch = value.LeaderEpoch,
        Metadata = value.Metadata,
        CommitTimestampMs = value.CommitTimestamp,
        ExpireTimestampMs = value.ExpireTimestamp,
        TopicId = value.TopicId,
        KnownPartitions = OffsetRecords.KnownPartitionsOf(value),
        IsRecordedStart = OffsetRecords.IsRecordedStart(value),
        RecordOffset = recordOffset,
    };

    /// <summary>
    /// Whether the offset was committed for this topic and not for an earlier one of the same name. An unknown id matches any topic.
    /// </summary>
    public bool IsOf(Guid topicId) => topicId == Guid.Empty || TopicId == Guid.Empty || TopicId == topicId;
}
