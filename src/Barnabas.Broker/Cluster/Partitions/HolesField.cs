using System.Buffers.Binary;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The holes of a log, as a tagged field of a fetched partition. Without it, another broker would take them for the work
/// of compaction. A follower also gets the holes before its fetch offset, because it may have those records.
/// Apache Kafka ignores it. Stateless.
/// </summary>
internal static class HolesField
{
    private const int Tag = ExtensionTags.Holes;
    private const short FirstVersionWithTags = 12;
    private const int HoleBytes = 2 * sizeof(long);

    public static List<RawTaggedField>? Of(List<(long From, long End)>? holes, short version)
    {
        if (holes is null || version < FirstVersionWithTags)
        {
            return null;
        }

        byte[] data = new byte[holes.Count * HoleBytes];
        for (int i = 0; i < holes.Count; i++)
        {
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(i * HoleBytes), holes[i].From);
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan((i * HoleBytes) + sizeof(long)), holes[i].End);
        }

        return [new RawTaggedField(Tag, data)];
    }

    /// <summary>Returns null if there is no such field.</summary>
    public static List<(long From, long End)>? Read(List<RawTaggedField>? fields)
    {
        if (fields?.Find(static field => field.Tag == Tag) is not { Tag: Tag } found)
        {
            return null;
        }

        List<(long From, long End)> holes = [];
        for (ReadOnlySpan<byte> rest = found.Data.Span; rest.Length >= HoleBytes; rest = rest[HoleBytes..])
        {
            holes.Add((BinaryPrimitives.ReadInt64BigEndian(rest), BinaryPrimitives.ReadInt64BigEndian(rest[sizeof(long)..])));
        }

        return holes;
    }
}
