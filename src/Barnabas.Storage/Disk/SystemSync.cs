using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>
/// The system calls that make files and directories durable. On Unix it calls libc, because <c>RandomAccess.FlushToDisk</c> hides failures there, and
/// .NET cannot open a directory. Thread-safe.
/// </summary>
internal static partial class SystemSync
{
    private const int NotFound = 2;
    private const int Interrupted = 4;
    private const int MacFullSync = 51;
    private const int InvalidArgument = 22;
    private const int MacWrongDevice = 25;
    private const int MacNotSupported = 45;
    private const int LinuxNotSupported = 95;

    /// <summary>Room for the 144 bytes of <c>struct stat</c> on macOS, in fields of 32 bits.</summary>
    private const int MacStatusLength = 64;

    private static readonly DriveSyncs MacDrives = new(static descriptor => ErrorOf(Fsync, descriptor), EmptyCacheOnMac);

    /// <exception cref="SyncFailedException">The system reported an error.</exception>
    public static void File(SafeFileHandle file, string path, bool isDataOnly = false)
    {
        if (OperatingSystem.IsWindows())
        {
            FlushOnWindows(file, path);
            return;
        }

        bool isHeld = false;
        try
        {
            file.DangerousAddRef(ref isHeld);
            int descriptor = (int)file.DangerousGetHandle();
            Func<int, int> sync = isDataOnly && OperatingSystem.IsLinux() ? Fdatasync : Fsync;
            ThrowIfFailed(OperatingSystem.IsMacOS() ? SyncOnMac(descriptor) : ErrorOf(sync, descriptor), path);
        }
        finally
        {
            if (isHeld)
            {
                file.DangerousRelease();
            }
        }
    }

    /// <summary>Does nothing on Windows, which has no such call: names are as durable there as the file system makes them.</summary>
    /// <exception cref="SyncFailedException">The system reported an error.</exception>
    /// <exception cref="SyncUnsupportedException">The file system has no such call.</exception>
    /// <exception cref="IOException">The directory cannot be opened.</exception>
    public static void Directory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        int descriptor = Open(path, 0);
        if (descriptor < 0)
        {
            int cause = Marshal.GetLastPInvokeError();
            string message = $"Cannot open directory {path} to sync it: {Marshal.GetPInvokeErrorMessage(cause)}";
            IOException failure = cause == NotFound ? new DirectoryNotFoundException(message) : new IOException(message, cause);
            throw failure.IsOutOfFiles() ? OpenFileLimit.Reached(failure) : failure;
        }

        int error = OperatingSystem.IsMacOS() ? SyncOnMac(descriptor) : ErrorOf(Fsync, descriptor);
        _ = Close(descriptor);
        if (error == InvalidArgument || error == (OperatingSystem.IsLinux() ? LinuxNotSupported : MacNotSupported))
        {
            throw new SyncUnsupportedException(path, Marshal.GetPInvokeErrorMessage(error));
        }

        ThrowIfFailed(error, path);
    }

    private static void FlushOnWindows(SafeFileHandle file, string path)
    {
        try
        {
#pragma warning disable RS0030 // It reports failures on Windows.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new SyncFailedException(path, failure.Message, failure);
        }
    }

    private static int SyncOnMac(int descriptor)
    {
        // The device is the first field on x64 and on arm64.
        int[] status = new int[MacStatusLength];
        int error = ErrorOf(file => Fstat(file, status), descriptor);
        return error != 0 ? error : MacDrives.Sync(descriptor, device: status[0]);
    }

    /// <summary>Network shares refuse this call. The fsync before it has to do there, because they offer nothing better.</summary>
    private static int EmptyCacheOnMac(int descriptor)
    {
        int error = ErrorOf(static file => Fcntl(file, MacFullSync), descriptor);
        return error is InvalidArgument or MacWrongDevice or MacNotSupported ? 0 : error;
    }

    /// <summary>Returns the errno of a call, or 0. A call that a signal has interrupted has not failed, so it is repeated.</summary>
    private static int ErrorOf(Func<int, int> call, int descriptor)
    {
        int error;
        do
        {
            error = call(descriptor) == -1 ? Marshal.GetLastPInvokeError() : 0;
        }
        while (error == Interrupted);

        return error;
    }

    private static void ThrowIfFailed(int error, string path)
    {
        if (error != 0)
        {
            throw new SyncFailedException(path, Marshal.GetPInvokeErrorMessage(error));
        }
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(int descriptor);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int Fdatasync(int descriptor);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Fcntl(int descriptor, int command);

    [LibraryImport("libc", EntryPoint = "fstat", SetLastError = true)]
    private static partial int Fstat(int descriptor, [Out] int[] status);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    private static partial int Close(int descriptor);
}
