using System.Buffers.Binary;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups;

/// <summary>
/// The time at which a consumer or Streams group lost its last member, in milliseconds since the epoch. Kafka's records of
/// these groups lack that time, so it is a tagged field of the epoch's record. Stateless.
/// </summary>
internal static class EmptySinceField
{
    public static List<RawTaggedField>? Of(long? timestampMs)
    {
        if (timestampMs is null)
        {
            return null;
        }

        byte[] data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(data, timestampMs.Value);
        return [new RawTaggedField(ExtensionTags.EmptySince, data)];
    }

    /// <summary>Returns null if the group has members, or if other software wrote the record.</summary>
    public static long? In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == ExtensionTags.EmptySince) is { Data.Length: >= sizeof(long) } found
            ? BinaryPrimitives.ReadInt64BigEndian(found.Data.Span)
            : null;
}
