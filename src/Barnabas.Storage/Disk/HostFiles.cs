namespace Barnabas.Storage.Disk;

/// <summary>Keeps blocks in a folder that all users share. A block is locked while its process runs. Stateless.</summary>
internal abstract class HostFiles(string folder) : IHostMemory
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private static readonly TimeSpan MaxUnused = TimeSpan.FromDays(7);

    public static HostFiles OfThisMachine() =>
        SharedMemory.OutlastsProcess() ? new SharedMemory() : new CachedFiles(Path.GetTempPath(), BootId.For);

    public byte[]? Read(string name) => Translated(() =>
    {
        string path = Path.Combine(folder, name);
        bool isOwn = File.Exists(path) && (OperatingSystem.IsWindows() || File.GetUnixFileMode(path) == Private);
        return isOwn ? ContentOf(name, File.ReadAllBytes(path)) : null;
    });

    public IDiskFile Create(string name) => Translated(() =>
    {
        Delete(name);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.Delete };
        if (!OperatingSystem.IsWindows())
        {
            options.Share = FileShare.None;
            options.UnixCreateMode = Private;
        }

        var file = new FileStream(Path.Combine(folder, name), options);
        try
        {
            return BlockOf(name, file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    });

    public void Delete(string name)
    {
        string path = Path.Combine(folder, name);
        if (File.Exists(path))
        {
            FileDisk.Instance.DeleteFile(path);
        }
    }

    public void Tidy(string prefix, string inUse)
    {
        // Other processes compare these times, so a broker's own clock will not do.
        DateTime now = TimeProvider.System.GetUtcNow().UtcDateTime;
        foreach (FileInfo file in Translated(() => new DirectoryInfo(folder).GetFiles($"{prefix}*")))
        {
            try
            {
                if (file.Name == inUse)
                {
                    file.LastWriteTimeUtc = now;
                }
                else if (now - file.LastWriteTimeUtc > MaxUnused)
                {
                    file.Delete();
                }
            }
            catch (UnauthorizedAccessException)
            {
                // It is left to the brokers of the user who owns it.
            }
        }
    }

    protected static T Translated<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (Exception refusal) when (refusal is UnauthorizedAccessException or System.Security.SecurityException)
        {
            throw new IOException(refusal.Message, refusal);
        }
    }

    /// <summary>Returns the block in a file, or null if it may lack writes.</summary>
    protected abstract byte[]? ContentOf(string name, byte[] file);

    protected abstract IDiskFile BlockOf(string name, FileStream file);
}
