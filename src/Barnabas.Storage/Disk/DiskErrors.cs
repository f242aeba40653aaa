namespace Barnabas.Storage.Disk;

/// <summary>Distinguishes transient failures (a full disk, too many open files, a file in use) from a broken disk.</summary>
internal static class DiskErrors
{
    private const int NoSpace = 28;
    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsQuotaExceeded = unchecked((int)0x8007050F);
    private const int TooManyFilesOfSystem = 23;
    private const int TooManyFilesOfProcess = 24;
    private const int WindowsTooManyFiles = unchecked((int)0x80070004);

    /// <summary>EDQUOT, whose number differs between Linux and the BSD family.</summary>
    private static readonly int QuotaExceeded = OperatingSystem.IsMacOS() || OperatingSystem.IsFreeBSD() ? 69 : 122;

    public static bool IsDiskFull(this IOException exception) =>
        exception.HResult is NoSpace or WindowsDiskFull or WindowsHandleDiskFull or WindowsQuotaExceeded || exception.HResult == QuotaExceeded;

    /// <summary>Whether the process or the system has reached its limit of open files. Nothing is wrong with the disk then.</summary>
    internal static bool IsOutOfFiles(this IOException exception) => exception.HResult is TooManyFilesOfProcess or TooManyFilesOfSystem or WindowsTooManyFiles;

    /// <summary>Whether the failure is transient and the disk itself is fine.</summary>
    internal static bool IsTransient(this IOException exception) =>
        exception.IsDiskFull() || exception.IsOutOfFiles() || exception is FileInUseException or SlowDiskException;
}
