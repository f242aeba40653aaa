using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>
/// Uses the page cache of temporary files as memory. They are never flushed, so each begins with a <see cref="BootId"/>,
/// and counts only until the machine restarts. They are not mapped, because a page fault on a full disk would kill the
/// process, and one on a slow disk would hold up the garbage collector. Stateless.
/// </summary>
internal sealed class CachedFiles(string folder, Func<string, Guid> bootIdFor) : HostFiles(folder)
{
    private const int HeaderBytes = 64;

    protected override byte[]? ContentOf(string name, byte[] file) =>
        file.Length >= HeaderBytes && file.AsSpan().StartsWith(bootIdFor(name).ToByteArray()) ? file[HeaderBytes..] : null;

    protected override IDiskFile BlockOf(string name, FileStream file)
    {
        RandomAccess.Write(file.SafeFileHandle, bootIdFor(name).ToByteArray(), 0);
        return new Block(file);
    }

    private sealed class Block(FileStream file) : IDiskFile
    {
        /// <summary>The stream seeks whenever it is asked for its handle.</summary>
        private readonly SafeFileHandle _handle = file.SafeFileHandle;

        public SafeFileHandle? Handle => null;

        public long Length { get; private set; }

        public int Read(Span<byte> destination, long position) => RandomAccess.Read(_handle, destination, HeaderBytes + position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            try
            {
                RandomAccess.Write(_handle, bytes, HeaderBytes + position);
            }
            catch (Exception failure) when (failure is UnauthorizedAccessException or ObjectDisposedException)
            {
                throw new IOException(failure.Message, failure);
            }
        }

        public void SetLength(long length)
        {
            Write(new byte[length - Length], Length);
            Length = length;
        }

        public void Flush()
        {
        }

        public void Dispose() => file.Dispose();
    }
}
