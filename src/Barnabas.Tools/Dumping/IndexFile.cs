using System.Buffers.Binary;

namespace Barnabas.Tools.Dumping;

/// <summary>An index file, named after its base offset. Indexes are small, so the whole file is read at once. Immutable.</summary>
internal sealed class IndexFile
{
    public const int OffsetEntrySize = 8;
    public const int TimeEntrySize = 12;

    private readonly byte[] _bytes;
    private readonly int _entrySize;

    public IndexFile(string path, int entrySize)
    {
        Path = path;
        _bytes = LiveFile.ReadAllBytes(path);
        _entrySize = entrySize;
        BaseOffset = SegmentFile.BaseOffsetOf(path);
    }

    public string Path { get; }

    public long BaseOffset { get; }

    public int Count => _bytes.Length / _entrySize;

    /// <summary>Why a broker would reject the file's length, or null if it would not.</summary>
    public string? LengthError => _bytes.Length % _entrySize == 0 ? null : $"Index file {Path} is corrupt, found {_bytes.Length} bytes which is neither positive nor a multiple of {_entrySize}.";

    public (long Offset, int Position) OffsetEntry(int i) => (BaseOffset + Int32(i, 0), Int32(i, 4));

    public (long Timestamp, long Offset) TimeEntry(int i) => (BinaryPrimitives.ReadInt64BigEndian(_bytes.AsSpan(i * _entrySize)), BaseOffset + Int32(i, 8));

    /// <summary>The position at which to start looking for an offset: that of the last entry at or before the offset.</summary>
    public int PositionBefore(long offset)
    {
        int position = 0;
        for (int i = 0; i < Count && (i == 0 || OffsetEntry(i).Offset > BaseOffset) && OffsetEntry(i).Offset <= offset; i++)
        {
            position = OffsetEntry(i).Position;
        }

        return position;
    }

    /// <summary>The file with the same name and another extension.</summary>
    public string Sibling(string extension) => System.IO.Path.ChangeExtension(Path, extension);

    private int Int32(int i, int at) => BinaryPrimitives.ReadInt32BigEndian(_bytes.AsSpan((i * _entrySize) + at));
}
