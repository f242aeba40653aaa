using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>
/// Keeps data from users who neither own it nor belong to its group. The group keeps the rights that the umask gives it. An embedded
/// broker must leave its host's umask alone, so each file and directory is created with a mode. On Windows, files inherit the rights of
/// their directory instead. Stateless.
/// </summary>
internal static class PrivateFiles
{
    private const UnixFileMode OfFile = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;
    private const UnixFileMode OfDirectory = OfFile | UnixFileMode.UserExecute | UnixFileMode.GroupExecute;
    private const UnixFileMode OfOthers = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Opens a file for reading and writing, without a buffer.</summary>
    public static FileStream OpenOrCreate(string path, FileShare share)
    {
        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = share, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OfFile;
        }

        return new FileStream(path, options);
    }

    /// <summary>Opens a file as a handle. Only a stream takes a mode, and collecting that stream leaves its handle open.</summary>
    public static SafeFileHandle OpenOrCreateHandle(string path, FileShare share) => OpenOrCreate(path, share).SafeFileHandle;

    /// <summary>Creates a directory and its missing parents.</summary>
    public static void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        // .NET gives the mode only to the last directory of a path.
        if (Path.GetDirectoryName(path) is { Length: > 0 } parent && !Directory.Exists(parent))
        {
            CreateDirectory(parent);
        }

        Directory.CreateDirectory(path, OfDirectory);
    }

    /// <summary>
    /// Takes the rights of others from the entries that Apache's software or an earlier release has left in a directory. That also hides
    /// everything below those entries. The directory itself stays as it is, because other programs may use it too.
    /// </summary>
    /// <param name="directory">A directory that the user has named.</param>
    /// <param name="isOwn">Whether an entry with this name is the caller's.</param>
    /// <returns>The first failure, for example because an entry belongs to another user; null if there was none.</returns>
    public static string? Restrict(string directory, Func<string, bool> isOwn)
    {
        string? firstFailure = null;
        Attempt(() =>
        {
            var entries = new DirectoryInfo(directory).EnumerateFileSystemInfos();
            foreach (FileSystemInfo entry in entries.Where(entry => isOwn(entry.Name)))
            {
                Attempt(() => Restrict(entry.FullName));
            }
        });
        return firstFailure;

        void Attempt(Action change)
        {
            try
            {
                change();
            }
            catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
            {
                // What does not exist needs no protection.
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                firstFailure ??= failure.Message;
            }
        }
    }

    private static void Restrict(string path)
    {
        if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(path) is var mode && (mode & OfOthers) != 0)
        {
            File.SetUnixFileMode(path, mode & ~OfOthers);
        }
    }
}
