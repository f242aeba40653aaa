using System.Buffers.Binary;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.History;

/// <summary>
/// The bytes that a partition has only in the object store, as tagged fields of DescribeLogDirs. A request asks with an
/// empty field, which the response repeats and Apache Kafka ignores. A partition then has a field unless its size is 0.
/// </summary>
internal static class RemoteSizes
{
    private const int Tag = ExtensionTags.RemoteSizes;
    private const short FirstVersionWithTags = 2;
    private const long Unknown = -1;

    /// <summary>Asks about all partitions.</summary>
    public static IRequest<DescribeLogDirsResponse> RequestFor(short version) =>
        new DescribeLogDirsRequest { Topics = null, UnknownTaggedFields = version >= FirstVersionWithTags ? Mark() : null };

    public static List<RawTaggedField> Mark() => [new RawTaggedField(Tag, default)];

    public static bool IsMarked(List<RawTaggedField>? fields) => fields?.Exists(static field => field.Tag == Tag) == true;

    public static List<RawTaggedField>? FieldsFor(long? bytes)
    {
        if (bytes == 0)
        {
            return null;
        }

        byte[] data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(data, bytes ?? Unknown);
        return [new RawTaggedField(Tag, data)];
    }

    /// <summary>Null if the broker does not know the size, or does not report any.</summary>
    public static long? Of(DescribeLogDirsResponse response, DescribeLogDirsResponse.DescribeLogDirsPartition partition)
    {
        if (partition.UnknownTaggedFields?.Find(static field => field.Tag == Tag) is not { Tag: Tag } found)
        {
            return IsMarked(response.UnknownTaggedFields) ? 0 : null;
        }

        return BinaryPrimitives.TryReadInt64BigEndian(found.Data.Span, out long bytes) && bytes >= 0 ? bytes : null;
    }
}
