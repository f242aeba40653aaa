using System.Buffers.Binary;

namespace Barnabas.Protocol.Wire;

/// <summary>
/// Says in the description of a group for how long a member whose heartbeat is overdue has been silent; zero for other
/// members. A response has the field only if its request asks for it. Stateless.
/// </summary>
internal static class MemberSilenceField
{
    public static List<RawTaggedField> Question() => [new RawTaggedField(ExtensionTags.MemberSilence, ReadOnlyMemory<byte>.Empty)];

    public static bool IsAskedIn(List<RawTaggedField>? fields) => ExtensionField.Has(ExtensionTags.MemberSilence, fields);

    public static List<RawTaggedField> Of(int silentMs)
    {
        byte[] data = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(data, silentMs);
        return [new RawTaggedField(ExtensionTags.MemberSilence, data)];
    }

    /// <summary>Null if the coordinator does not know the field.</summary>
    public static TimeSpan? In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == ExtensionTags.MemberSilence) is { Data.Length: >= sizeof(int) } found
            ? TimeSpan.FromMilliseconds(BinaryPrimitives.ReadInt32BigEndian(found.Data.Span))
            : null;
}
