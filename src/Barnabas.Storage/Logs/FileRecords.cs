using System.Buffers;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Logs;

/// <summary>
/// A range of a segment file with record batches. The last batch may be cut off, as in Kafka's fetch responses. Keeps the file open until it is disposed, even
/// if the segment is deleted in the meantime. Otherwise immutable.
/// </summary>
internal sealed class FileRecords : FileRegionSource
{
    /// <summary>How many bytes are brought into memory at a time before they are sent.</summary>
    private const int PreparedAtOnce = 1 << 20;

    /// <summary>How many bytes to read ahead, because a reader that has to wait for the disk will want the following bytes too.</summary>
    private const long ReadAhead = 4L * PreparedAtOnce;

    private const int LoadBuffer = 64 * 1024;

    private readonly LogState _log;
    private readonly SegmentFile _segment;
    private readonly IDiskFile _file;
    private int _disposed;

    /// <summary>Takes over one reference to the segment file, which <see cref="Dispose"/> releases.</summary>
    internal FileRecords(SegmentFile segment, IDiskFile file, long segmentBaseOffset, long position, int length, LogState log)
    {
        _log = log;
        _segment = segment;
        _file = file;
        SegmentBaseOffset = segmentBaseOffset;
        Position = position;
        Length = length;
    }

    public override SafeFileHandle? Handle => _file.Handle;

    public override long Position { get; }

    public override int Length { get; }

    internal long SegmentBaseOffset { get; }

    internal bool IsOf(SegmentFile segment) => _segment == segment;

    /// <summary>Returns a part of the range, which takes over the open file. Disposing this instance has no effect afterwards.</summary>
    internal FileRecords Narrow(int offset, int length)
    {
        ObjectDisposedException.ThrowIf(Interlocked.Exchange(ref _disposed, 1) != 0, this);
        return new(_segment, _file, SegmentBaseOffset, Position + offset, length, _log);
    }

    public override int Read(int offset, Span<byte> destination)
    {
        try
        {
            return _file.Read(destination[..Math.Min(destination.Length, Length - offset)], Position + offset);
        }
        catch (IOException exception)
        {
            // Otherwise this broker would keep leading, and its readers would fail at the same place for ever.
            _log.Fail(exception);
            throw;
        }
    }

    public override bool TryRead(int offset, Span<byte> destination, out int read)
    {
        using (DiskWaits.Refuse())
        {
            try
            {
                read = Read(offset, destination);
                return true;
            }
            catch (DiskWaitException)
            {
                read = 0;
                return false;
            }
        }
    }

    public override ValueTask<int> PrepareAsync(int offset)
    {
        int count = Math.Min(Length - offset, PreparedAtOnce);
        return _file.IsCached(Position + offset, count) ? new(count) : new(_log.Context.Threads.Run(() => Load(offset, count)));
    }

    public override void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            _segment.Release();
        }
    }

    /// <summary>Reads the bytes only to bring them into memory.</summary>
    private int Load(int offset, int count)
    {
        _file.StartReading(Position + offset, ReadAhead);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(LoadBuffer);
        try
        {
            for (int done = 0, read; done < count; done += read)
            {
                read = Read(offset + done, buffer.AsSpan(0, Math.Min(buffer.Length, count - done)));
                if (read == 0)
                {
                    // The file ends within the range. The sender finds that out too and reports it.
                    break;
                }
            }

            return count;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
