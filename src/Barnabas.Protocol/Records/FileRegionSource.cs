using Microsoft.Win32.SafeHandles;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Record bytes that are a range of a file. The connection sends them directly from the file if it can (sendfile), or else reads them into a buffer
/// (TLS, in-memory transport). Whoever creates the source must keep the file readable, even if it is deleted in the meantime, until the connection
/// that received the response disposes the source. That happens once, on any thread, whether or not the bytes were sent. Otherwise immutable.
/// </summary>
internal abstract class FileRegionSource : RecordsSource, IDisposable
{
    /// <summary>The open file, or null if it is not a file of the operating system, as in some tests. <see cref="Read"/> is used then.</summary>
    public abstract SafeFileHandle? Handle { get; }

    /// <summary>The position in the file, in bytes, at which the range starts.</summary>
    public abstract long Position { get; }

    /// <summary>
    /// Reads from <paramref name="offset"/> bytes into the range. Returns the number of bytes read, which is 0 only at the end of the file.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public abstract int Read(int offset, Span<byte> destination);

    /// <summary>Like <see cref="Read"/>, but never waits for the disk. Returns false if it would have to; call <see cref="PrepareAsync"/> then.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public virtual bool TryRead(int offset, Span<byte> destination, out int read)
    {
        read = Read(offset, destination);
        return true;
    }

    /// <summary>
    /// Returns the number of bytes from <paramref name="offset"/> that can be sent without waiting for the disk, at least one. Completes immediately if they
    /// are in memory, otherwise after a thread that may block has loaded them.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public virtual ValueTask<int> PrepareAsync(int offset) => new(Length - offset);

    /// <summary>Releases the file.</summary>
    public abstract void Dispose();
}
