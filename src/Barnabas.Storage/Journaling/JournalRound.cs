using System.Buffers.Binary;
using System.IO.Hashing;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// The buffer and the format of one write to a journal file: see docs/design/journal.md. A round is a checksum, a length,
/// the position below which its file was durable, and entries. An entry is the id of a segment's note, a position in that
/// segment, a length, and bytes. For one thread.
/// </summary>
/// <param name="blockBytes">A round takes whole blocks of this size.</param>
/// <param name="isOfFormat10">For reading the rounds of release 0.10.0, which lack the durable position.</param>
internal sealed class JournalRound(int blockBytes, bool isOfFormat10 = false)
{
    /// <summary>Part of the format: a reader takes a longer round for a torn one.</summary>
    private const int MaxBytes = 4 << 20;

    private const int LengthAt = 8;
    private const int DurableAt = 12;
    private const int HeaderBytes = 16;
    private const int IdBytes = 16;
    private const int EntryHeaderBytes = IdBytes + 8;

    private byte[] _buffer = new byte[blockBytes];
    private int _length = HeaderBytes;

    public bool IsEmpty => _length == HeaderBytes;

    /// <summary>For a round that has been read: all rounds below this position were durable when this one was written.</summary>
    public int DurableBelow { get; private set; }

    private int EntriesAt => isOfFormat10 ? DurableAt : HeaderBytes;

    /// <summary>The size in the file, in whole blocks.</summary>
    public int Size => Padded(_length);

    public void Clear() => _length = HeaderBytes;

    /// <summary>Whether the round stays within a size if it gets another entry.</summary>
    public bool HasRoomFor(int entryBytes, int limit) => _length + EntryHeaderBytes + entryBytes <= Math.Min(limit, MaxBytes);

    /// <summary>Adds a range of a segment. Returns false if the file is shorter, as after a cut.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool TryAdd(Guid id, IDiskFile segment, int position, int length)
    {
        Reserve(_length + EntryHeaderBytes + length);
        Span<byte> entry = _buffer.AsSpan(_length, EntryHeaderBytes + length);
        if (segment.Read(entry[EntryHeaderBytes..], position) < length)
        {
            return false;
        }

        id.TryWriteBytes(entry, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(entry[IdBytes..], position);
        BinaryPrimitives.WriteInt32BigEndian(entry[(IdBytes + 4)..], length);
        _length += entry.Length;
        return true;
    }

    /// <summary>Returns the blocks to write. They are valid only at this position of the file with this id.</summary>
    public ReadOnlySpan<byte> Seal(Guid fileId, int position, int durableBelow)
    {
        _buffer.AsSpan(_length..Size).Clear();
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(LengthAt), _length);
        BinaryPrimitives.WriteInt32BigEndian(_buffer.AsSpan(DurableAt), durableBelow);
        BinaryPrimitives.WriteUInt64BigEndian(_buffer, Checksum(fileId, position));
        return _buffer.AsSpan(0, Size);
    }

    /// <summary>Reads the round at a position. Returns false if there is none, or if it is torn, damaged or of an earlier use of the file.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool TryRead(IDiskFile file, Guid fileId, int position)
    {
        int read = file.Read(_buffer.AsSpan(0, blockBytes), position);
        _length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(LengthAt));
        if (read < HeaderBytes || _length is <= HeaderBytes or > MaxBytes)
        {
            return false;
        }

        // In format 10, a round was written only when the one before it was durable.
        DurableBelow = isOfFormat10 ? position : BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(DurableAt));
        Reserve(_length);
        read += _length > read ? file.Read(_buffer.AsSpan(read.._length), position + read) : 0;
        return read >= _length && BinaryPrimitives.ReadUInt64BigEndian(_buffer) == Checksum(fileId, position);
    }

    /// <summary>The entries of a round that has been read. Their bytes are valid until the next read.</summary>
    public IEnumerable<(Guid Id, int Position, ReadOnlyMemory<byte> Bytes)> Entries()
    {
        for (int at = EntriesAt; at < _length;)
        {
            int position = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(at + IdBytes));
            int length = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(at + IdBytes + 4));
            yield return (new Guid(_buffer.AsSpan(at, IdBytes), bigEndian: true), position, _buffer.AsMemory(at + EntryHeaderBytes, length));
            at += EntryHeaderBytes + length;
        }
    }

    private ulong Checksum(Guid fileId, int position)
    {
        Span<byte> id = stackalloc byte[IdBytes];
        fileId.TryWriteBytes(id, bigEndian: true, out _);
        return XxHash3.HashToUInt64(_buffer.AsSpan(LengthAt.._length), seed: (long)XxHash3.HashToUInt64(id, seed: position));
    }

    private int Padded(int length) => (length + blockBytes - 1) / blockBytes * blockBytes;

    private void Reserve(int length)
    {
        if (length > _buffer.Length)
        {
            Array.Resize(ref _buffer, Padded(Math.Max(length, 2 * _buffer.Length)));
        }
    }
}
