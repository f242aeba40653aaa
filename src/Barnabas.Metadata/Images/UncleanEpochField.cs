using System.Buffers.Binary;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>Carries <see cref="PartitionRegistration.LastUncleanEpoch"/> in a record whose own fields imply another value.</summary>
internal static class UncleanEpochField
{
    private const int Tag = ExtensionTags.UncleanEpoch;

    public static int? In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == Tag) is { Tag: Tag, Data: { Length: >= sizeof(int) } data }
            ? BinaryPrimitives.ReadInt32BigEndian(data.Span)
            : null;

    /// <summary>Apache Kafka and earlier releases ignore this field. The other fields must have lower tags.</summary>
    public static List<RawTaggedField> After(List<RawTaggedField>? others, int epoch)
    {
        byte[] data = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(data, epoch);
        return [.. others ?? [], new RawTaggedField(Tag, data)];
    }
}
