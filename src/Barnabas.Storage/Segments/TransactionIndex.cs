using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>
/// The aborted transactions of a segment, in the order of their markers. Each entry has 34 bytes: version 0, producer id, first offset, last offset, and last
/// stable offset. The file is created with the first entry. Written under the append lock; read by any thread.
/// </summary>
internal sealed class TransactionIndex(SegmentFile file)
{
    public const int EntrySize = 34;

    /// <summary>Reads go through the entries in blocks of about a page.</summary>
    internal const int BlockEntries = 120;

    private const int BlockBytes = BlockEntries * EntrySize;

    /// <summary>Its lock also guards what is known about the blocks.</summary>
    private readonly List<byte> _pending = [];

    /// <summary>
    /// For each complete block that has been read, the highest marker offset in that block or an earlier one. A binary search of the
    /// file itself would trust its order, and so could be led past good entries by a damaged one.
    /// </summary>
    private List<long>? _highestMarkers;

    /// <summary>The bounds of each of these blocks.</summary>
    private List<AbortBounds>? _blockBounds;

    private AbortBounds? _bounds;
    private long _length = -1;

    public SegmentFile File => file;

    /// <summary>The bounds of all entries, or null until searches have read them all.</summary>
    public AbortBounds? Bounds
    {
        get
        {
            lock (_pending)
            {
                return _bounds;
            }
        }
    }

    /// <summary>The bytes of the entries that are in the file.</summary>
    public long Length
    {
        get
        {
            long length = Volatile.Read(ref _length);
            if (length < 0)
            {
                length = file.Length;
                length -= length % EntrySize;
                Volatile.Write(ref _length, length);
            }

            return length;
        }
    }

    public void Append(in AbortedTransaction transaction)
    {
        Span<byte> entry = stackalloc byte[EntrySize];
        BinaryPrimitives.WriteInt16BigEndian(entry, 0);
        BinaryPrimitives.WriteInt64BigEndian(entry[2..], transaction.ProducerId);
        BinaryPrimitives.WriteInt64BigEndian(entry[10..], transaction.FirstOffset);
        BinaryPrimitives.WriteInt64BigEndian(entry[18..], transaction.LastOffset);
        BinaryPrimitives.WriteInt64BigEndian(entry[26..], transaction.LastStableOffset);
        lock (_pending)
        {
            _pending.AddRange(entry);
            _bounds = _bounds?.With(AbortBounds.Of(transaction));
        }

        try
        {
            WriteOut();
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            // The entry stays in memory, and the next one or the next flush tries again.
        }
    }

    /// <summary>Writes the entries that are not in the file yet.</summary>
    public void WriteOut()
    {
        lock (_pending)
        {
            if (_pending.Count > 0)
            {
                long length = Length;
                file.Write(CollectionsMarshal.AsSpan(_pending), length);
                Volatile.Write(ref _length, length + _pending.Count);
                _pending.Clear();
            }
        }
    }

    /// <summary>Adds the transactions that affect a read of [fetchOffset, upperBound). Returns true if no later segment can contain more of them.</summary>
    public bool Collect(long fetchOffset, long upperBound, List<AbortedTransaction> into)
    {
        if (Bounds is { } all && all.Misses(upperBound))
        {
            return all.Ends(upperBound);
        }

        Span<byte> buffer = stackalloc byte[BlockBytes];
        for (int block = FirstBlockWith(fetchOffset); !SkipMisses(ref block, upperBound); block++)
        {
            if (!TryReadBlock(block, buffer, out int length))
            {
                return false;
            }

            for (int position = 0; position < length; position += EntrySize)
            {
                AbortedTransaction transaction = Parse(buffer[position..]);
                if (transaction.LastOffset >= fetchOffset && transaction.FirstOffset < upperBound)
                {
                    into.Add(transaction);
                }

                if (AbortBounds.Of(transaction).Ends(upperBound))
                {
                    return true;
                }
            }
        }

        return true;
    }

    public AbortedTransaction[] ReadAll()
    {
        byte[] bytes = ToBytes();
        var transactions = new AbortedTransaction[bytes.Length / EntrySize];
        for (int i = 0; i < transactions.Length; i++)
        {
            transactions[i] = Parse(bytes.AsSpan(i * EntrySize));
        }

        return transactions;
    }

    /// <summary>Drops the transactions whose marker is at or above an offset.</summary>
    public void TruncateTo(long offset)
    {
        AbortedTransaction[] all = ReadAll();
        int keep = all.Length;
        while (keep > 0 && all[keep - 1].LastOffset >= offset)
        {
            keep--;
        }

        // Writes nothing, so that it works on a full disk.
        lock (_pending)
        {
            if (_highestMarkers is { } markers && markers.Count > keep / BlockEntries)
            {
                CollectionsMarshal.SetCount(markers, keep / BlockEntries);
                CollectionsMarshal.SetCount(_blockBounds!, keep / BlockEntries);
            }

            _bounds = null;
            int keptInMemory = (int)Math.Max((keep * EntrySize) - Length, 0);
            _pending.RemoveRange(keptInMemory, _pending.Count - keptInMemory);
            SetLength(Math.Min(keep * EntrySize, Length));
        }
    }

    /// <summary>Keeps the first bytes of the file, so that recovery can rebuild the entries after them.</summary>
    public void Reset(long keptBytes = 0)
    {
        lock (_pending)
        {
            _highestMarkers = null;
            _blockBounds = null;
            _bounds = null;
            _pending.Clear();
            SetLength(keptBytes);
        }
    }

    public void Sync(LogSyncer syncer)
    {
        if (file.Exists)
        {
            file.Sync(syncer);
        }
    }

    public void Close() => file.Close();

    /// <summary>Returns all entries as the sealed file has them.</summary>
    public byte[] ToBytes()
    {
        lock (_pending)
        {
            long length = Length;
            if (length == 0)
            {
                // The file may not exist yet, and a full disk would refuse to create it.
                return [.. _pending];
            }

            if (!file.TryAcquire(out IDiskFile disk))
            {
                return [];
            }

            try
            {
                byte[] bytes = new byte[length + _pending.Count];
                int read = disk.Read(bytes.AsSpan(0, (int)length), 0);
                CollectionsMarshal.AsSpan(_pending).CopyTo(bytes.AsSpan(read));
                return bytes[..(read + _pending.Count)];
            }
            finally
            {
                file.Release();
            }
        }
    }

    private static AbortedTransaction Parse(ReadOnlySpan<byte> entry) => new(
        BinaryPrimitives.ReadInt64BigEndian(entry[2..]),
        BinaryPrimitives.ReadInt64BigEndian(entry[10..]),
        BinaryPrimitives.ReadInt64BigEndian(entry[18..]),
        BinaryPrimitives.ReadInt64BigEndian(entry[26..]));

    /// <summary>Returns the first block that may have a marker at or above an offset.</summary>
    private int FirstBlockWith(long offset)
    {
        lock (_pending)
        {
            ReadOnlySpan<long> markers = CollectionsMarshal.AsSpan(_highestMarkers);
            int found = markers.BinarySearch(offset);

            // Blocks of a damaged index may have the same highest marker.
            return found < 0 ? ~found : markers[..found].TrimEnd(offset).Length;
        }
    }

    /// <summary>Passes the known blocks that a read does not need. Returns true if it needs no later one either.</summary>
    private bool SkipMisses(ref int block, long upperBound)
    {
        lock (_pending)
        {
            ReadOnlySpan<AbortBounds> known = CollectionsMarshal.AsSpan(_blockBounds);
            for (; block < known.Length && known[block].Misses(upperBound); block++)
            {
                if (known[block].Ends(upperBound))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>Returns false after the last block, and if the file has been closed or deleted.</summary>
    private bool TryReadBlock(int block, Span<byte> buffer, out int length)
    {
        length = 0;
        lock (_pending)
        {
            long start = (long)block * BlockBytes;
            long written = Length;
            if (start >= written + _pending.Count)
            {
                NoteBlock(block, []);
                return false;
            }

            int inFile = (int)Math.Clamp(written - start, 0, BlockBytes);
            if (inFile > 0)
            {
                if (!file.TryAcquire(out IDiskFile disk))
                {
                    return false;
                }

                try
                {
                    length = disk.Read(buffer[..inFile], start) / EntrySize * EntrySize;
                }
                finally
                {
                    file.Release();
                }
            }

            ReadOnlySpan<byte> pending = CollectionsMarshal.AsSpan(_pending)[(int)Math.Max(start - written, 0)..];
            pending = pending[..Math.Min(pending.Length, BlockBytes - inFile)];
            pending.CopyTo(buffer[length..]);
            length += pending.Length;
            NoteBlock(block, buffer[..length]);
            return true;
        }
    }

    /// <summary>Remembers what a block has, if all blocks before it are known. Called under the lock.</summary>
    private void NoteBlock(int block, ReadOnlySpan<byte> entries)
    {
        bool isComplete = entries.Length == BlockBytes;
        bool endsIndex = ((long)block * BlockBytes) + entries.Length == Length + _pending.Count;
        if (block != (_highestMarkers?.Count ?? 0) || !(isComplete || (endsIndex && _bounds is null)))
        {
            return;
        }

        long highest = _highestMarkers is [.., long before] ? before : long.MinValue;
        AbortBounds bounds = AbortBounds.None;
        for (int position = 0; position < entries.Length; position += EntrySize)
        {
            AbortedTransaction transaction = Parse(entries[position..]);
            highest = Math.Max(highest, transaction.LastOffset);
            bounds = bounds.With(AbortBounds.Of(transaction));
        }

        if (isComplete)
        {
            (_highestMarkers ??= []).Add(highest);
            (_blockBounds ??= []).Add(bounds);
        }
        else
        {
            _bounds = _blockBounds?.Aggregate(bounds, static (sum, one) => sum.With(one)) ?? bounds;
        }
    }

    private void SetLength(long length)
    {
        if (file.Exists && file.Length != length)
        {
            file.SetLength(length);
        }

        Volatile.Write(ref _length, length);
    }
}
