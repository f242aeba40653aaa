using System.Buffers.Binary;
using Barnabas.Protocol.Records;

namespace Barnabas.Tools.Dumping;

/// <summary>Shows the producers in a <c>.snapshot</c> file: version 2 bytes, CRC-32C 4, count 4, entries of 46 bytes. Stateless.</summary>
internal static class ProducerSnapshotDump
{
    private const int EntriesOffset = 6;
    private const int EntrySize = 46;

    public static void Run(Dump dump, string path)
    {
        byte[] bytes = LiveFile.ReadAllBytes(path);
        if (ErrorOf(bytes) is { } error)
        {
            dump.ReportProblem($"Corrupt snapshot {Path.GetFullPath(path)}", error);
            return;
        }

        int count = BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(EntriesOffset));
        for (int i = 0; i < count; i++)
        {
            dump.Add("producer", Fields(bytes.AsSpan(EntriesOffset + sizeof(int) + (i * EntrySize), EntrySize)));
        }
    }

    private static string? ErrorOf(byte[] bytes)
    {
        if (bytes.Length < EntriesOffset + sizeof(int))
        {
            return $"It has {bytes.Length} bytes.";
        }

        short version = BinaryPrimitives.ReadInt16BigEndian(bytes);
        if (version != 1)
        {
            return $"Snapshot contained an unknown file version {version}";
        }

        uint stored = BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(2));
        uint computed = Crc32C.Compute(bytes.AsSpan(EntriesOffset));
        if (stored != computed)
        {
            return $"Snapshot is corrupt (CRC is no longer valid). Stored crc: {stored}. Computed crc: {computed}";
        }

        int count = BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(EntriesOffset));
        return count < 0 || bytes.Length != EntriesOffset + sizeof(int) + ((long)count * EntrySize) ? $"It claims {count} entries in {bytes.Length} bytes." : null;
    }

    private static List<DumpField> Fields(ReadOnlySpan<byte> entry)
    {
        int lastSequence = BinaryPrimitives.ReadInt32BigEndian(entry[10..]);
        long lastOffset = BinaryPrimitives.ReadInt64BigEndian(entry[14..]);
        int offsetDelta = BinaryPrimitives.ReadInt32BigEndian(entry[22..]);
        long timestamp = BinaryPrimitives.ReadInt64BigEndian(entry[26..]);
        long first = BinaryPrimitives.ReadInt64BigEndian(entry[38..]);
        long? transaction = first >= 0 ? first : null;
        List<DumpField> fields =
        [
            new("producerId", BinaryPrimitives.ReadInt64BigEndian(entry)), new("producerEpoch", (int)BinaryPrimitives.ReadInt16BigEndian(entry[8..])),
            new("coordinatorEpoch", BinaryPrimitives.ReadInt32BigEndian(entry[34..])), new("currentTxnFirstOffset", transaction, SegmentDump.OptionalText(transaction)),
            new("lastTimestamp", timestamp),
        ];
        if (lastOffset >= 0)
        {
            fields.AddRange(
            [
                new("firstSequence", Sequence.Add(lastSequence, -offsetDelta)), new("lastSequence", lastSequence), new("lastOffset", lastOffset), new("offsetDelta", offsetDelta),
                new("timestamp", timestamp),
            ]);
        }

        return fields;
    }
}
