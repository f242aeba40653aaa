using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// The offset of a missing topic whose name a later topic has taken. Records are keyed by name, so each commit for the later topic
/// carries this offset in a tagged field. That way the offset is replicated, and outlasts compaction. Immutable.
/// </summary>
internal sealed record DisplacedOffset(CommittedOffset Value)
{
    private const int Tag = ExtensionTags.DisplacedOffset;

    /// <summary>Each level takes another unconfirmed loss of a topic of one name, so only a forged record nests deeper.</summary>
    private const int MaxDepth = 32;

    public static DisplacedOffset? In(List<RawTaggedField>? fields, long recordOffset, int depth) =>
        depth < MaxDepth && fields?.Find(static field => field.Tag == Tag) is { Tag: Tag, Data: var data }
            ? new(CommittedOffset.FromRecord(OffsetCommitValue.Decode(data, OffsetRecords.Version), recordOffset, depth + 1))
            : null;

    /// <summary>Apache Kafka and earlier releases ignore this field.</summary>
    public List<RawTaggedField> ToFields()
    {
        using MessageWriter writer = new();
        OffsetRecords.ValueOf(Value).Encode(writer, OffsetRecords.Version);
        return [new RawTaggedField(Tag, writer.WrittenSpan.ToArray())];
    }
}
