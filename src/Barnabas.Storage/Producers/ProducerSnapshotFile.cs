using System.Buffers.Binary;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Producers;

/// <summary>
/// The bytes of a <c>.snapshot</c> file (Kafka's ProducerSnapshot, version 1): the version as int16, the CRC-32C of everything after it as uint32, the number
/// of entries as int32, and the entries. Stateless.
/// </summary>
/// <remarks>
/// An entry has one batch, but a producer may retry five. So a producer can have several entries in a row, the oldest batch first.
/// Apache Kafka and earlier releases let each entry replace the one before, and so load what they would have written.
/// The format has no field for the time of an append. So if a producer's records are late, its first entry is a copy of its
/// last entry with that time as the timestamp. Apache Kafka loads the copy if it takes the other entries for expired.
/// </remarks>
internal static class ProducerSnapshotFile
{
    private const short Version = 1;
    private const int CrcOffset = 2;
    private const int EntriesOffset = 6;
    private const int EntrySize = 46;

    /// <summary>Every record is a little late, which is not worth an entry.</summary>
    private const long MaxIgnoredDelayMs = 1000;

    public static byte[] Write(Dictionary<long, ProducerStateEntry> producers, bool hasAllBatches)
    {
        int count = producers.Count + (hasAllBatches ? producers.Values.Sum(FurtherEntriesOf) : 0);
        byte[] bytes = new byte[EntriesOffset + 4 + (count * EntrySize)];
        BinaryPrimitives.WriteInt16BigEndian(bytes, Version);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(EntriesOffset), count);
        Span<byte> rest = bytes.AsSpan(EntriesOffset + 4);
        foreach (ProducerStateEntry entry in producers.Values)
        {
            var last = new BatchMetadata(entry.LastSequence, entry.LastDataOffset, entry.LastOffsetDelta, entry.LastTimestamp);
            if (hasAllBatches && IsLate(entry))
            {
                rest = WriteEntry(rest, entry, last with { Timestamp = entry.LastAppended });
            }

            for (int i = 0; hasAllBatches && i < entry.EarlierBatches; i++)
            {
                // Other software expires each entry by its timestamp, and an earlier entry must not outlive the last one.
                BatchMetadata batch = entry.BatchAt(i);
                rest = WriteEntry(rest, entry, batch with { Timestamp = Math.Min(batch.Timestamp, entry.LastTimestamp) });
            }

            rest = WriteEntry(rest, entry, last);
        }

        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(CrcOffset), Crc32C.Compute(bytes.AsSpan(EntriesOffset)));
        return bytes;
    }

    /// <summary>Returns false if the bytes are not a complete snapshot; <paramref name="fault"/> then says why.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, List<ProducerStateEntry> into, out string fault)
    {
        fault = "";
        if (bytes.Length < EntriesOffset + 4)
        {
            fault = $"it has {bytes.Length} bytes";
            return false;
        }

        short version = BinaryPrimitives.ReadInt16BigEndian(bytes);
        if (version != Version)
        {
            fault = $"its version is {version}";
            return false;
        }

        if (BinaryPrimitives.ReadUInt32BigEndian(bytes[CrcOffset..]) != Crc32C.Compute(bytes[EntriesOffset..]))
        {
            fault = "its CRC does not match";
            return false;
        }

        int count = BinaryPrimitives.ReadInt32BigEndian(bytes[EntriesOffset..]);
        if (count < 0 || bytes.Length - EntriesOffset - 4 != (long)count * EntrySize)
        {
            fault = $"it claims {count} entries";
            return false;
        }

        for (int i = 0; i < count; i++)
        {
            ReadOnlySpan<byte> from = bytes.Slice(EntriesOffset + 4 + (i * EntrySize), EntrySize);
            long producerId = BinaryPrimitives.ReadInt64BigEndian(from);
            if (i == 0 || into[^1].ProducerId != producerId)
            {
                into.Add(new ProducerStateEntry(producerId));
            }

            long lastOffset = BinaryPrimitives.ReadInt64BigEndian(from[14..]);
            if (lastOffset >= 0 && lastOffset <= into[^1].LastDataOffset)
            {
                // The entry before was the copy, of which only the time counts.
                into[^1] = new ProducerStateEntry(producerId) { LastAppended = into[^1].LastAppended };
            }

            ProducerStateEntry entry = into[^1];
            short epoch = BinaryPrimitives.ReadInt16BigEndian(from[8..]);
            long timestamp = BinaryPrimitives.ReadInt64BigEndian(from[26..]);
            entry.UpdateEpoch(epoch);
            if (lastOffset >= 0)
            {
                entry.Add(epoch, new BatchMetadata(
                    BinaryPrimitives.ReadInt32BigEndian(from[10..]), lastOffset, BinaryPrimitives.ReadInt32BigEndian(from[22..]), timestamp));
            }

            entry.Touch(timestamp);
            entry.CoordinatorEpoch = BinaryPrimitives.ReadInt32BigEndian(from[34..]);
            entry.CurrentTransactionFirstOffset = BinaryPrimitives.ReadInt64BigEndian(from[38..]);
        }

        return true;
    }

    private static int FurtherEntriesOf(ProducerStateEntry entry) => entry.EarlierBatches + (IsLate(entry) ? 1 : 0);

    /// <summary>A producer with an open transaction does not expire, and its marker will have a current timestamp.</summary>
    private static bool IsLate(ProducerStateEntry entry) =>
        entry.CurrentTransactionFirstOffset < 0 && entry.LastAppended - MaxIgnoredDelayMs > entry.LastTimestamp;

    /// <summary>Returns the space after the entry.</summary>
    private static Span<byte> WriteEntry(Span<byte> to, ProducerStateEntry entry, BatchMetadata batch)
    {
        BinaryPrimitives.WriteInt64BigEndian(to, entry.ProducerId);
        BinaryPrimitives.WriteInt16BigEndian(to[8..], entry.Epoch);
        BinaryPrimitives.WriteInt32BigEndian(to[10..], batch.LastSequence);
        BinaryPrimitives.WriteInt64BigEndian(to[14..], batch.LastOffset);
        BinaryPrimitives.WriteInt32BigEndian(to[22..], batch.OffsetDelta);
        BinaryPrimitives.WriteInt64BigEndian(to[26..], batch.Timestamp);
        BinaryPrimitives.WriteInt32BigEndian(to[34..], entry.CoordinatorEpoch);
        BinaryPrimitives.WriteInt64BigEndian(to[38..], entry.CurrentTransactionFirstOffset);
        return to[EntrySize..];
    }
}
