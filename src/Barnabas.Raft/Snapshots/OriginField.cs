using System.Buffers.Binary;
using Barnabas.Protocol.RaftRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Raft.Snapshots;

/// <summary>The <see cref="Log.MetadataLog.Origin"/> in a snapshot's header, and the timestamp of its last batch. Stateless.</summary>
internal static class OriginField
{
    public static void Write(SnapshotHeaderRecord header, long? origin, long? batchTimestamp)
    {
        if ((origin ?? batchTimestamp) is not null)
        {
            byte[] data = new byte[2 * sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(data, origin ?? 0);
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(sizeof(long)), batchTimestamp ?? 0);
            header.UnknownTaggedFields = [new RawTaggedField(ExtensionTags.Origin, data)];
        }
    }

    public static long? Read(SnapshotHeaderRecord header) => At(header, 0);

    public static long? ReadBatchTimestamp(SnapshotHeaderRecord header) => At(header, sizeof(long));

    private static long? At(SnapshotHeaderRecord header, int position) =>
        header.UnknownTaggedFields?.Find(static tagged => tagged.Tag == ExtensionTags.Origin) is { Data: var data }
        && data.Length >= position + sizeof(long)
        && BinaryPrimitives.ReadInt64BigEndian(data.Span[position..]) is > 0 and var value
            ? value
            : null;
}
