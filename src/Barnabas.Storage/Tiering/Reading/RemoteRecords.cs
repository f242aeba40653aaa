using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Cache;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// Batches of a remote segment: a range of a file of the cache, or else a copy in memory. It keeps either until it is
/// disposed. A failure of the file concerns no log directory. Otherwise immutable.
/// </summary>
internal sealed class RemoteRecords : FileRegionSource
{
    /// <summary>How many bytes are brought into memory at a time before they are sent.</summary>
    private const int PreparedAtOnce = 1 << 20;

    private readonly CacheReader _reader;
    private readonly CacheEntry? _chunk;
    private readonly LeasedBuffer? _buffer;
    private int _disposed;

    /// <summary>Takes over either the pin of a chunk that has a file, or a buffer.</summary>
    public RemoteRecords(CacheReader reader, CacheEntry? chunk, LeasedBuffer? buffer, long position, int length)
    {
        _reader = reader;
        _chunk = chunk;
        _buffer = buffer;
        Position = position;
        Length = length;
    }

    public override SafeFileHandle? Handle => _chunk?.File!.Content.Handle;

    public override long Position { get; }

    public override int Length { get; }

    internal override int MemoryBytes => _buffer is null ? 0 : Length;

    /// <summary>
    /// Returns a part of the range, which takes over the bytes. Disposing this instance has no effect afterwards.
    /// </summary>
    public RemoteRecords Narrow(int offset, int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)offset + (long)(uint)length, Length);
        ObjectDisposedException.ThrowIf(Interlocked.Exchange(ref _disposed, 1) != 0, this);
        return new(_reader, _chunk, _buffer, Position + offset, length);
    }

    public override int Read(int offset, Span<byte> destination)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        destination = destination[..Math.Min(destination.Length, Length - offset)];
        if (_chunk is null)
        {
            _buffer!.Memory.Span.Slice((int)Position + offset, destination.Length).CopyTo(destination);
            return destination.Length;
        }

        try
        {
            _chunk.File!.ReadExactly((int)Position + offset, destination);
            return destination.Length;
        }
        catch (IOException failure)
        {
            _reader.Cache.OnFileFailed(_chunk, failure);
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
        return _chunk is null || _chunk.File!.Content.IsCached(Position + offset, count)
            ? new(count)
            : new(_reader.Threads.Run(() => Load(offset, count)));
    }

    /// <summary>Copies all bytes, on another thread if they have to come from the disk.</summary>
    /// <exception cref="IOException">The cache's disk failed. The next read downloads the records again.</exception>
    public ValueTask CopyToAsync(Memory<byte> destination)
    {
        Memory<byte> exact = destination[..Length];
        return TryRead(0, exact.Span, out _) ? ValueTask.CompletedTask : new(_reader.Threads.Run(() => Read(0, exact.Span)));
    }

    public override void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        _buffer?.Dispose();
        if (_chunk is not null)
        {
            _reader.Cache.Unpin(_chunk);
        }
    }

    /// <summary>Reads the bytes only to bring them into memory.</summary>
    private int Load(int offset, int count)
    {
        byte[] buffer = SharedArrays.Rent(count);
        try
        {
            return Read(offset, buffer.AsSpan(0, count));
        }
        finally
        {
            SharedArrays.Return(buffer);
        }
    }
}
