using System.Runtime.InteropServices;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>
/// System calls that .NET lacks: non-blocking reads from Linux's page cache, and hints about cached pages. On other systems reads are ordinary ones, and hints
/// do nothing. Stateless.
/// </summary>
internal static unsafe partial class PageCache
{
    /// <summary>RWF_NOWAIT</summary>
    private const int WithoutWait = 8;

    /// <summary>EAGAIN: the bytes are not in memory.</summary>
    private const int WouldWait = 11;

    /// <summary>POSIX_FADV_WILLNEED</summary>
    private const int NeededSoon = 3;

    /// <summary>SYNC_FILE_RANGE_WRITE: start writing the pages that are not being written yet, without waiting.</summary>
    private const uint BeginWriting = 2;

    /// <summary>POSIX_FADV_DONTNEED</summary>
    private const int NotNeeded = 4;

    /// <summary>Whether preadv2 exists: the C library of some small distributions lacks it.</summary>
    private static readonly bool CanReadWithoutWait = LinuxPaths.AreOn
        && NativeLibrary.TryLoad("libc", typeof(PageCache).Assembly, null, out nint library)
        && NativeLibrary.TryGetExport(library, "preadv2", out _);

    /// <summary>Reads at least one byte unless the file ends. Does not wait for the disk if the system and the file system support that.</summary>
    /// <exception cref="DiskWaitException">The first byte is not in memory.</exception>
    public static int Read(SafeFileHandle file, Span<byte> destination, long position) =>
        TryRead(file, destination, position, out int read) ? read : throw new DiskWaitException();

    /// <summary>Whether the byte at a position is in memory. Also true if the system cannot tell, or if the file ends before it.</summary>
    public static bool Holds(SafeFileHandle file, long position)
    {
        byte probe = 0;
        return !CanReadWithoutWait || TryRead(file, new Span<byte>(ref probe), position, out _);
    }

    public static void StartReading(SafeFileHandle file, long position, long length)
    {
        // Ignore a failure: it shows again when the range is read.
        if (LinuxPaths.AreOn)
        {
            _ = Advise(file, position, length, NeededSoon);
        }
    }

    public static void StartWriteBack(SafeFileHandle file, long position, long length)
    {
        if (LinuxPaths.AreOn && SyncFileRange(file, position, length, BeginWriting) != 0)
        {
            int error = Marshal.GetLastPInvokeError();
            throw new IOException($"Cannot begin to write bytes {position} to {position + length} of a file: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
    }

    public static void Drop(SafeFileHandle file, long position, long length)
    {
        // posix_fadvise returns its error and does not set errno.
        if (LinuxPaths.AreOn && Advise(file, position, length, NotNeeded) is var error and not 0)
        {
            throw new IOException($"Cannot drop bytes {position} to {position + length} of a file from the cache: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
    }

    private static bool TryRead(SafeFileHandle file, Span<byte> destination, long position, out int read)
    {
        if (CanReadWithoutWait && !destination.IsEmpty)
        {
            fixed (byte* start = destination)
            {
                var piece = new Piece(start, (nuint)destination.Length);
                read = (int)ReadPieces(file, &piece, 1, position, WithoutWait);
            }

            if (read >= 0)
            {
                // Linux 5.9 and 5.10 may also return 0 for bytes that are not in memory.
                return read > 0 || position >= RandomAccess.GetLength(file);
            }

            if (Marshal.GetLastPInvokeError() == WouldWait)
            {
                return false;
            }
        }

        // Either the file system does not support such reads, or the disk failed. An ordinary read then works, or reports the failure.
        read = RandomAccess.Read(file, destination, position);
        return true;
    }

    [LibraryImport("libc", EntryPoint = "preadv2", SetLastError = true)]
    private static partial nint ReadPieces(SafeFileHandle file, Piece* pieces, int count, long position, int flags);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncFileRange(SafeFileHandle file, long position, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long position, long length, int advice);

    /// <summary>struct iovec</summary>
    private readonly struct Piece(byte* start, nuint length)
    {
        private readonly byte* _start = start;
        private readonly nuint _length = length;
    }
}
