using Barnabas.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Testing.Disks;

/// <summary>A file of a <see cref="MemoryDisk"/>, shared by all open handles, which keep working after the file is deleted. Thread-safe.</summary>
internal sealed class MemoryFile(TimeProvider time) : IDiskFile
{
    private const int ChunkBytes = 16 * 1024;

    private readonly List<byte[]> _chunks = [];
    private readonly Lock _gate = new();
    private long _length;
    private long _lastModified = time.GetUtcNow().ToUnixTimeMilliseconds();

    public SafeFileHandle? Handle => null;

    public long Length => Volatile.Read(ref _length);

    /// <summary>Milliseconds since the epoch.</summary>
    public long LastModified
    {
        get => Volatile.Read(ref _lastModified);
        set => Volatile.Write(ref _lastModified, value);
    }

    public int Read(Span<byte> destination, long position)
    {
        lock (_gate)
        {
            int count = (int)Math.Clamp(_length - position, 0, destination.Length);
            for (int done = 0; done < count;)
            {
                var (chunk, offset) = Math.DivRem(position + done, ChunkBytes);
                int piece = (int)Math.Min(ChunkBytes - offset, count - done);
                _chunks[(int)chunk].AsSpan((int)offset, piece).CopyTo(destination[done..]);
                done += piece;
            }

            return count;
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        lock (_gate)
        {
            if (position + bytes.Length > _length)
            {
                Resize(position + bytes.Length);
            }

            for (int done = 0; done < bytes.Length;)
            {
                var (chunk, offset) = Math.DivRem(position + done, ChunkBytes);
                int piece = (int)Math.Min(ChunkBytes - offset, bytes.Length - done);
                bytes.Slice(done, piece).CopyTo(_chunks[(int)chunk].AsSpan((int)offset));
                done += piece;
            }

            Touch();
        }
    }

    public void SetLength(long length)
    {
        lock (_gate)
        {
            Resize(length);
            Touch();
        }
    }

    public void Flush()
    {
    }

    public void Dispose()
    {
    }

    /// <summary>Changes the length. Bytes beyond the end are always zero, so a file that grows again does not reveal old content.</summary>
    private void Resize(long length)
    {
        int chunks = (int)((length + ChunkBytes - 1) / ChunkBytes);
        while (_chunks.Count < chunks)
        {
            _chunks.Add(new byte[ChunkBytes]);
        }

        _chunks.RemoveRange(chunks, _chunks.Count - chunks);
        if (length < _length && length % ChunkBytes is > 0 and var used)
        {
            _chunks[^1].AsSpan((int)used).Clear();
        }

        Volatile.Write(ref _length, length);
    }

    private void Touch() => Volatile.Write(ref _lastModified, time.GetUtcNow().ToUnixTimeMilliseconds());
}
