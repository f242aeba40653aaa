using Barnabas.Protocol.RaftRecords;
using Barnabas.Protocol.Wire;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Barnabas.Raft.Snapshots;

/// <summary>The <see cref="Lineage"/> as a tagged field of a snapshot's header. Stateless.</summary>
internal static class LineageField
{
    private const short Version = 1;
    private const int PrefixBytes = sizeof(short) + sizeof(int) + sizeof(long);
    private const int SpanBytes = sizeof(int) + (3 * sizeof(long));

    public static void Write(SnapshotHeaderRecord header, Lineage lineage)
    {
        if (lineage is { Spans: [], LastTimestamp: null })
        {
            return;
        }

        byte[] data = new byte[PrefixBytes + (lineage.Spans.Count * SpanBytes)];
        WriteInt16BigEndian(data, Version);
        WriteInt32BigEndian(data.AsSpan(2), lineage.Spans.Count);
        WriteInt64BigEndian(data.AsSpan(6), lineage.LastTimestamp ?? -1);
        Span<byte> rest = data.AsSpan(PrefixBytes);
        foreach (EpochSpan span in lineage.Spans)
        {
            WriteInt32BigEndian(rest, span.Epoch);
            WriteInt64BigEndian(rest[4..], span.StartOffset);
            WriteInt64BigEndian(rest[12..], span.EndOffset);
            WriteInt64BigEndian(rest[20..], span.Timestamp);
            rest = rest[SpanBytes..];
        }

        header.UnknownTaggedFields = [new RawTaggedField(ExtensionTags.Lineage, data)];
    }

    /// <summary>A field of another version proves nothing, like a missing field.</summary>
    public static Lineage Read(SnapshotHeaderRecord header)
    {
        if (header.UnknownTaggedFields?.Find(static tagged => tagged.Tag == ExtensionTags.Lineage) is not { Data: var data }
            || data.Length < PrefixBytes
            || ReadInt16BigEndian(data.Span) != Version
            || data.Length != PrefixBytes + ((long)ReadInt32BigEndian(data.Span[2..]) * SpanBytes))
        {
            return Lineage.None;
        }

        List<EpochSpan> spans = [];
        for (ReadOnlySpan<byte> rest = data.Span[PrefixBytes..]; !rest.IsEmpty; rest = rest[SpanBytes..])
        {
            spans.Add(new EpochSpan(
                ReadInt32BigEndian(rest), ReadInt64BigEndian(rest[4..]), ReadInt64BigEndian(rest[12..]), ReadInt64BigEndian(rest[20..])));
        }

        long timestamp = ReadInt64BigEndian(data.Span[6..]);
        return new Lineage(spans) { LastTimestamp = timestamp < 0 ? null : timestamp };
    }
}
