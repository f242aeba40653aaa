using System.Runtime.InteropServices;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>
/// The exclusive lock of a file, until it is disposed. It keeps out Apache Kafka, which takes a record lock, every release
/// of Barnabas, and other users in this process.
/// </summary>
internal sealed partial class FileLock : IDisposable
{
    private const int WouldBlockOnLinux = 11;
    private const int WouldBlockOnBsd = 35;
    private const int AccessDenied = 13;
    private const int InvalidArgument = 22;
    private const int WindowsSharingViolation = unchecked((int)0x80070020);
    private const int WindowsLockViolation = unchecked((int)0x80070021);

    /// <summary>F_OFD_SETLK: a record lock that belongs to the open file, not to the process.</summary>
    private const int SetLockOfOpenFile = 37;

    /// <summary>F_WRLCK</summary>
    private const short Exclusive = 1;

    /// <summary>F_UNLCK</summary>
    private const short Unlocked = 2;

    /// <summary>LOCK_UN</summary>
    private const int ReleaseFlock = 8;

    private readonly FileStream _file;
    private bool _hasLockOfOpenFile;

    // On Unix, FileShare.None takes an flock. Only on Linux do record locks ignore that.
    private FileLock(string path) => _file = PrivateFiles.OpenOrCreate(path, FileShare.None);

    /// <summary>Creates the file if necessary. Returns null only if another holder has the lock.</summary>
    /// <exception cref="IOException">The file cannot be opened or locked, for example on a read-only disk.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be written.</exception>
    public static FileLock? TryTake(string path)
    {
        FileLock? taken = null;
        try
        {
            taken = new FileLock(path);
            taken.LockRecords();
            return taken;
        }
        catch (Exception failure)
        {
            taken?.Dispose();
            if (IsHeld(failure.HResult))
            {
                return null;
            }

            throw;
        }
    }

    /// <summary>
    /// Whether Barnabas holds the lock. Needs only the right to read the file, and creates none. On a network file
    /// system, it may miss the lock.
    /// </summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public static bool IsTaken(string path)
    {
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (IOException failure) when (failure is FileNotFoundException || IsHeld(failure.HResult))
        {
            return failure is not FileNotFoundException;
        }
    }

    public void Dispose()
    {
        // Closing is not enough while a child process that is just starting has a copy of the descriptor.
        if (Interlocked.Exchange(ref _hasLockOfOpenFile, false))
        {
            _ = SetLock(Unlocked);
        }

        _file.Dispose();
    }

    private static bool IsHeld(int error) =>
        error is WouldBlockOnLinux or WouldBlockOnBsd or AccessDenied or WindowsSharingViolation or WindowsLockViolation;

    private void LockRecords()
    {
        if (OperatingSystem.IsWindows() || (LinuxPaths.AreOn && !TryLockOpenFile()))
        {
            _file.Lock(0, long.MaxValue);
        }
    }

    /// <summary>Returns false if the kernel has no such locks, as in some sandboxes.</summary>
    private bool TryLockOpenFile()
    {
        int error = SetLock(Exclusive);
        if (IsHeld(error))
        {
            // A network file system turns our own flock into a record lock, so that may be what is in the way.
            _ = Flock(_file.SafeFileHandle, ReleaseFlock);
            error = SetLock(Exclusive);
        }

        if (error is not (0 or InvalidArgument))
        {
            throw new IOException($"{_file.Name} cannot be locked: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }

        _hasLockOfOpenFile = error == 0;
        return _hasLockOfOpenFile;
    }

    /// <summary>Returns the errno, or 0.</summary>
    private int SetLock(short type)
    {
        // struct flock begins with the type. Zeros in the rest mean the whole file.
        short[] range = new short[16];
        range[0] = type;
        return Fcntl(_file.SafeFileHandle, SetLockOfOpenFile, range) == 0 ? 0 : Marshal.GetLastPInvokeError();
    }

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Fcntl(SafeFileHandle file, int command, ReadOnlySpan<short> range);

    [LibraryImport("libc", EntryPoint = "flock")]
    private static partial int Flock(SafeFileHandle file, int operation);
}
