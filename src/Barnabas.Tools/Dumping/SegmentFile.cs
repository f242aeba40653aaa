using System.Buffers.Binary;
using System.Globalization;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Running;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Tools.Dumping;

/// <summary>
/// Reads the batches of a segment in order, in every message format. It reads one batch at a time, because a segment may be larger than memory. Owned
/// by one dump.
/// </summary>
internal sealed class SegmentFile : IDisposable
{
    private const int SizeOffset = 8;
    private const int SmallestLegacyMessage = 14;

    private readonly SafeFileHandle _file;
    private byte[] _buffer = new byte[64 * 1024];

    public SegmentFile(string path)
    {
        _file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, FileOptions.SequentialScan);
        try
        {
            Length = RandomAccess.GetLength(_file);
        }
        catch (NotSupportedException e)
        {
            _file.Dispose();
            throw new IOException("It is a pipe or a device. Save its content in a file first.", e);
        }
    }

    public long Length { get; }

    /// <summary>The position of the current batch.</summary>
    public long Position { get; private set; }

    /// <summary>The position of the next batch, or of the first bytes that are not one.</summary>
    public long Next { get; private set; }

    /// <summary>The whole current batch, valid until the next move.</summary>
    public ReadOnlyMemory<byte> Batch { get; private set; }

    public long BaseOffset => BinaryPrimitives.ReadInt64BigEndian(Batch.Span);

    public sbyte Magic => (sbyte)Batch.Span[RecordBatchHeader.MagicOffset];

    public bool IsLegacy => Magic < RecordBatchHeader.CurrentMagic;

    public long LastOffset => IsLegacy ? BaseOffset : new RecordBatchHeader(Batch.Span).LastOffset;

    /// <summary>Parses the offset in a file name such as <c>00000000000000000042.log</c>.</summary>
    /// <exception cref="ToolException">The name contains no offset.</exception>
    public static long BaseOffsetOf(string path) => long.TryParse(Path.GetFileName(path).Split('.')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
        ? offset
        : throw new ToolException($"{path} is not named by its first offset, like 00000000000000000042{Path.GetExtension(path)}.");

    public void MoveTo(long position) => Next = position;

    /// <summary>
    /// Moves to the next batch. Returns false at the end, before bytes that are not a whole batch, and at a position outside the file, which a broken
    /// index may contain.
    /// </summary>
    /// <param name="end">The position at which to stop.</param>
    public bool MoveNext(long end)
    {
        if (Next < 0 || end - Next < RecordBatchHeader.LogOverhead + 1 + sizeof(int))
        {
            return false;
        }

        Span<byte> start = stackalloc byte[RecordBatchHeader.MagicOffset + 1];
        if (RandomAccess.Read(_file, start, Next) < start.Length)
        {
            return false;
        }

        int size = BinaryPrimitives.ReadInt32BigEndian(start[SizeOffset..]);
        sbyte magic = (sbyte)start[RecordBatchHeader.MagicOffset];
        int smallest = magic is 0 or 1 ? SmallestLegacyMessage : RecordBatchHeader.Size - RecordBatchHeader.LogOverhead;
        long largest = Math.Min(end - Next, Array.MaxLength) - RecordBatchHeader.LogOverhead;
        if (magic is < 0 or > RecordBatchHeader.CurrentMagic || size < smallest || size > largest)
        {
            return false;
        }

        int whole = size + RecordBatchHeader.LogOverhead;
        if (_buffer.Length < whole)
        {
            _buffer = new byte[whole];
        }

        if (ReadFully(_buffer.AsSpan(0, whole), Next) < whole)
        {
            return false;
        }

        Batch = _buffer.AsMemory(0, whole);
        Position = Next;
        Next += whole;
        return true;
    }

    public void Dispose() => _file.Dispose();

    private int ReadFully(Span<byte> into, long position)
    {
        int done = 0;
        while (done < into.Length)
        {
            int read = RandomAccess.Read(_file, into[done..], position + done);
            if (read == 0)
            {
                break;
            }

            done += read;
        }

        return done;
    }
}
