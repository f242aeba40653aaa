using System.Buffers.Binary;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Copying;

/// <summary>
/// An <see cref="Arrival"/> as a tagged field of a partition's records, in a fetch response or a copy request. Apache Kafka
/// ignores the field. Stateless.
/// </summary>
internal static class ArrivalField
{
    /// <summary>The first version of Fetch that has tagged fields.</summary>
    public const short FirstFetchVersion = 12;

    private const int Tag = ExtensionTags.Arrival;
    private const int Size = 2 * sizeof(long);

    /// <summary>The tagged field of a fetch request by which a consumer asks for arrivals. A follower always gets them.</summary>
    public static List<RawTaggedField> Request() => [new RawTaggedField(Tag, default)];

    public static bool IsRequested(List<RawTaggedField>? fields) => fields?.Exists(static field => field.Tag == Tag) == true;

    /// <summary>Returns the fields, followed by the arrival if there is one.</summary>
    public static List<RawTaggedField>? Append(List<RawTaggedField>? fields, Arrival? arrival)
    {
        if (arrival is not var (offset, timeMs))
        {
            return fields;
        }

        byte[] data = new byte[Size];
        BinaryPrimitives.WriteInt64BigEndian(data, offset);
        BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(sizeof(long)), timeMs);
        return [.. fields ?? [], new RawTaggedField(Tag, data)];
    }

    /// <summary>Returns null if there is no such field.</summary>
    public static Arrival? Read(List<RawTaggedField>? fields)
    {
        if (fields?.Find(static field => field.Tag == Tag) is not { Tag: Tag, Data.Length: >= Size } found)
        {
            return null;
        }

        ReadOnlySpan<byte> data = found.Data.Span;
        return new Arrival(BinaryPrimitives.ReadInt64BigEndian(data), BinaryPrimitives.ReadInt64BigEndian(data[sizeof(long)..]));
    }
}
