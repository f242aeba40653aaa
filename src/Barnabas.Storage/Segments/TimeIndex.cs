using System.Buffers.Binary;

namespace Barnabas.Storage.Segments;

/// <summary>
/// A sparse index from timestamps to offsets. Each entry has the largest timestamp so far (8 bytes) and the relative offset of the batch that has it (4 bytes),
/// both big-endian; timestamps increase. Written under the append lock; read by any thread.
/// </summary>
internal sealed class TimeIndex(SegmentFile file, long baseOffset) : SparseIndex(file, EntrySize, baseOffset)
{
    public const int EntrySize = 12;

    public const long NoTimestamp = -1;

    private const int OffsetField = 8;

    /// <summary>Keeps one slot free for the entry that is added when the segment is closed.</summary>
    public bool IsFull(int maxBytes) => Count >= (maxBytes / EntrySize) - 1;

    /// <summary>The last entry, or (-1, base offset) if there is none.</summary>
    public (long Timestamp, long Offset) LastEntry
    {
        get
        {
            int count = Count;
            return count == 0 ? (NoTimestamp, BaseOffset) : Entry(count - 1);
        }
    }

    /// <summary>
    /// Like <see cref="LastEntry"/>, but leaves a closed file closed. The first retention check reads every log's index once. Thousands of
    /// new handles would displace the files that are in use, and make the next collections long.
    /// </summary>
    public (long Timestamp, long Offset) PeekLastEntry()
    {
        bool wasOpen = File.IsOpen;
        (long Timestamp, long Offset) last = LastEntry;
        if (!wasOpen)
        {
            File.CloseIfIdle();
        }

        return last;
    }

    /// <summary>Adds an entry if the timestamp is above the last one. Otherwise does nothing.</summary>
    public void MaybeAppend(long timestamp, long offset)
    {
        (long lastTimestamp, long lastOffset) = LastEntry;
        if (timestamp <= lastTimestamp)
        {
            return;
        }

        if (Count > 0 && offset < lastOffset)
        {
            throw new InvalidOperationException($"Offset {offset} is below {lastOffset}, the last one in {File.Path}.");
        }

        Span<byte> entry = Next();
        BinaryPrimitives.WriteInt64BigEndian(entry, timestamp);
        BinaryPrimitives.WriteInt32BigEndian(entry[OffsetField..], (int)(offset - BaseOffset));
        Publish();
    }

    /// <summary>Returns the last entry whose timestamp is at most the given one, or (-1, base offset) if there is none.</summary>
    public (long Timestamp, long Offset) Lookup(long timestamp)
    {
        int slot = LargestLowerBound(timestamp, 0, sizeof(long));
        return slot < 0 ? (NoTimestamp, BaseOffset) : Entry(slot);
    }

    public (long Timestamp, long Offset) Entry(int n)
    {
        Span<byte> entry = stackalloc byte[EntrySize];
        Read(n, entry);
        return (BinaryPrimitives.ReadInt64BigEndian(entry), BaseOffset + BinaryPrimitives.ReadInt32BigEndian(entry[OffsetField..]));
    }

    /// <summary>Drops the entries at and above an offset.</summary>
    public void TruncateTo(long offset) => TruncateToEntries(LargestLowerBound(offset - 1 - BaseOffset, OffsetField, sizeof(int)) + 1);
}
