using System.Buffers.Binary;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>
/// A deletion by a partition's leader, which a later leader may have missed. The deletion covers no record of a later epoch
/// than <paramref name="Epoch"/>, because a later leader may have used the same offsets again. Immutable.
/// </summary>
/// <param name="Offset">The records below this offset were deleted.</param>
/// <param name="Epoch">The leader epoch of the last deleted record, or -1 if that is not known.</param>
internal sealed record RecordDeletion(long Offset, int Epoch)
{
    private const int Tag = ExtensionTags.Deletion;
    private const int Bytes = sizeof(long) + sizeof(int);

    /// <summary>Returns null if there is no such tagged field.</summary>
    public static RecordDeletion? In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == Tag) is { Tag: Tag, Data: { Length: >= Bytes } data }
            ? new(BinaryPrimitives.ReadInt64BigEndian(data.Span), BinaryPrimitives.ReadInt32BigEndian(data.Span[sizeof(long)..]))
            : null;

    /// <summary>Apache Kafka ignores this field.</summary>
    public List<RawTaggedField> ToFields()
    {
        byte[] data = new byte[Bytes];
        BinaryPrimitives.WriteInt64BigEndian(data, Offset);
        BinaryPrimitives.WriteInt32BigEndian(data.AsSpan(sizeof(long)), Epoch);
        return [new RawTaggedField(Tag, data)];
    }
}
