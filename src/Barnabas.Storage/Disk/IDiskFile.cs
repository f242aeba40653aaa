using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>
/// An open file of an <see cref="IDisk"/>. Reads and writes take an explicit position and may run at the same time.
/// Every failure is an <see cref="IOException"/>.
/// </summary>
internal interface IDiskFile : IDisposable
{
    /// <summary>The handle that the operating system can send from directly, or null if there is none.</summary>
    SafeFileHandle? Handle { get; }

    long Length { get; }

    /// <summary>Reads until the span is full or the file ends. Returns the number of bytes read.</summary>
    int Read(Span<byte> destination, long position);

    /// <summary>Writes all bytes. After a failure, some of them may be in the file.</summary>
    void Write(ReadOnlySpan<byte> bytes, long position);

    void SetLength(long length);

    /// <summary>Flushes the file to the disk (fsync). After a failure the unsynced bytes may be lost, so it must not be retried.</summary>
    void Flush();

    /// <summary>Flushes the file, but may leave out its times (fdatasync). An overwrite then needs no second write.</summary>
#pragma warning disable RS0030 // Passes on what the syncer asks for.
    void FlushData() => Flush();
#pragma warning restore RS0030

    /// <summary>
    /// Whether a range of about a megabyte can be read without waiting for the disk. Checks only the two ends, because files are read ahead from front to back
    /// and their oldest pages leave the cache first. True if the system cannot tell.
    /// </summary>
    bool IsCached(long position, int length) => true;

    /// <summary>A hint to start reading a range into memory.</summary>
    void StartReading(long position, long length)
    {
    }

    /// <summary>A hint to start writing a range to the disk. Does not wait, and guarantees nothing.</summary>
    void StartWriteBack(long position, long length)
    {
    }

    /// <summary>A hint that a range will not be read soon, so that the part of it that is on the disk may leave the page cache.</summary>
    void DropFromCache(long position, long length)
    {
    }
}
