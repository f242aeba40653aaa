using System.Buffers.Binary;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The offset below which a leader has deleted its records, as a tagged field of a response that refuses a follower's fetch
/// offset. The leader's log may start later, if segments were removed by hand. A follower that starts over needs the
/// difference at once, because its next fetch lets it lead. Apache Kafka ignores the field. Stateless.
/// </summary>
internal static class DeletedBelowField
{
    private const int Tag = ExtensionTags.DeletedBelow;
    private const short FirstVersionWithTags = 12;

    public static List<RawTaggedField>? Of(long? deletedBelow, short version)
    {
        if (deletedBelow is not { } offset || version < FirstVersionWithTags)
        {
            return null;
        }

        byte[] data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(data, offset);
        return [new RawTaggedField(Tag, data)];
    }

    /// <summary>Returns null if there is no such field.</summary>
    public static long? Read(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == Tag) is { Tag: Tag, Data.Length: >= sizeof(long) } found
            ? BinaryPrimitives.ReadInt64BigEndian(found.Data.Span)
            : null;
}
