using System.Buffers.Binary;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Segments;

/// <summary>The header fields that the log needs to step over a batch, in any message format that a segment may contain (v0 to v2). Immutable.</summary>
internal readonly struct BatchFrame
{
    /// <summary>How many bytes must be readable at a position to parse the frame there, unless the file ends earlier.</summary>
    public const int HeaderSize = RecordBatchHeader.Size;

    private const int LegacyCrcOffset = 12;
    private const int LegacyTimestampOffset = 18;
    private const int MinLegacyLength = 14;
    private const long NoTimestamp = -1;

    private BatchFrame(long baseOffset, long lastOffset, long size, long maxTimestamp, sbyte magic, int leaderEpoch = -1, bool isEmpty = false)
    {
        BaseOffset = baseOffset;
        LastOffset = lastOffset;
        Size = size;
        MaxTimestamp = maxTimestamp;
        Magic = magic;
        LeaderEpoch = leaderEpoch;
        IsEmpty = isEmpty;
    }

    /// <summary>For a compressed v0 or v1 message set, this is the last offset too, because the first one is only inside the compressed data.</summary>
    public long BaseOffset { get; }

    public long LastOffset { get; }

    /// <summary>Size of the whole batch in bytes.</summary>
    public long Size { get; }

    /// <summary>Milliseconds since the epoch, or -1.</summary>
    public long MaxTimestamp { get; }

    public sbyte Magic { get; }

    /// <summary>-1 in formats 0 and 1, and in batches that compaction has converted from them.</summary>
    public int LeaderEpoch { get; }

    /// <summary>Compaction has removed all records, but kept the header with its timestamp.</summary>
    public bool IsEmpty { get; }

    public bool IsLegacy => Magic != RecordBatchHeader.CurrentMagic;

    /// <param name="batch">Exactly the bytes of this batch.</param>
    public bool HasValidCrc(ReadOnlySpan<byte> batch) => IsLegacy
        ? BinaryPrimitives.ReadUInt32BigEndian(batch[LegacyCrcOffset..]) == Crc32.Compute(batch[RecordBatchHeader.MagicOffset..])
        : RecordBatchValidator.HasValidCrc(batch);

    /// <summary>Returns false if the bytes cannot be the start of a batch, or if they are too few to tell.</summary>
    public static bool TryParse(ReadOnlySpan<byte> bytes, out BatchFrame frame)
    {
        frame = default;
        if (bytes.Length <= RecordBatchHeader.MagicOffset)
        {
            return false;
        }

        var header = new RecordBatchHeader(bytes);
        long size = (long)header.BatchLength + RecordBatchHeader.LogOverhead;
        switch (header.Magic)
        {
            case 2 when bytes.Length >= RecordBatchHeader.Size && size >= RecordBatchHeader.Size && header.LastOffsetDelta >= 0:
                frame = new BatchFrame(header.BaseOffset, header.LastOffset, size, header.MaxTimestamp, 2, header.PartitionLeaderEpoch, header.RecordCount == 0);
                return true;
            case 1 when bytes.Length >= LegacyTimestampOffset + sizeof(long) && header.BatchLength >= MinLegacyLength + sizeof(long):
                frame = new BatchFrame(header.BaseOffset, header.BaseOffset, size, BinaryPrimitives.ReadInt64BigEndian(bytes[LegacyTimestampOffset..]), 1);
                return true;
            case 0 when header.BatchLength >= MinLegacyLength:
                frame = new BatchFrame(header.BaseOffset, header.BaseOffset, size, NoTimestamp, 0);
                return true;
            default:
                return false;
        }
    }
}
