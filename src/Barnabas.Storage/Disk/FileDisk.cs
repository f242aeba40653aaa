namespace Barnabas.Storage.Disk;

/// <summary>The operating system's file system. It waits for files that are in use (<see cref="InUseRetry"/>). Stateless and thread-safe.</summary>
internal sealed class FileDisk : IDisk, ISuffixSearch
{
#pragma warning disable RS0030 // This is the real disk, which blocks its caller in real time anyway.
    private static readonly InUseRetry DirectoryRetry = new(Thread.Sleep);
#pragma warning restore RS0030

    /// <summary>Only Windows refuses to open, rename or delete a single file because it is in use.</summary>
    private static readonly InUseRetry? Retry = OperatingSystem.IsWindows() ? DirectoryRetry : null;

    public static FileDisk Instance { get; } = new();

    public IDiskFile Open(string path, bool create)
    {
        DiskWaits.Announce();
        return Translated((path, create), static file => Retry is null ? OpenShared(file.path, file.create) : OpenWhenFree(Retry, file.path, file.create));
    }

    public bool FileExists(string path) => File.Exists(path);

    public long FileLength(string path) => new FileInfo(path).Length;

    public long LastModified(string path) => new DateTimeOffset(File.GetLastWriteTimeUtc(path)).ToUnixTimeMilliseconds();

    public void SetLastModified(string path, long milliseconds) =>
        Change(path, () => File.SetLastWriteTimeUtc(path, DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).UtcDateTime));

    public void DeleteFile(string path) => Change(path, path, File.Delete);

    public void MoveFile(string from, string to) => Change(from, (from, to), static move => File.Move(move.from, move.to, overwrite: true));

    public bool DirectoryExists(string path) => Directory.Exists(path);

    public void CreateDirectory(string path) => Translated(path, PrivateFiles.CreateDirectory);

    public void MoveDirectory(string from, string to) =>
        Translated(from, source => DirectoryRetry.MoveDirectory(source, () => Directory.Move(source, to)));

    public void DeleteDirectory(string path) => Translated(path, static p => DirectoryRetry.DeleteDirectory(p, () => DeleteTree(p)));

    public bool IsLink(string directory) => Translated(directory, static d => new DirectoryInfo(d).LinkTarget) is not null;

    public string[] Files(string directory) => Names(Translated(directory, static d => Directory.GetFiles(d)));

    public string[] Directories(string directory) => Names(Translated(directory, static d => Directory.GetDirectories(d)));

    string[] ISuffixSearch.DirectoriesEndingIn(string directory, string suffix) =>
        Names(Translated(directory, d => Directory.GetDirectories(d, $"*{suffix}")));

    public IDisposable? TryLock(string path) => Translated(path, FileLock.TryTake);

    /// <inheritdoc cref="FileLock.IsTaken"/>
    public static bool IsLocked(string path) => FileLock.IsTaken(path);

    public (long Total, long Usable) Space(string path)
    {
        var drive = new DriveInfo(path);
        return (drive.TotalSize, drive.AvailableFreeSpace);
    }

    public void SyncDirectory(string path) => SystemSync.Directory(path);

    private static void DeleteTree(string path)
    {
        Directory.Delete(path, recursive: true);

        // On Windows a deleted file stays until it is closed, and .NET then leaves the directory without an error. This call reports it, so it is retried.
        if (OperatingSystem.IsWindows() && Directory.Exists(path))
        {
            Directory.Delete(path);
        }
    }

    // Share everything, or else .NET takes advisory locks. The directory's .lock file is the only lock, as in Kafka.
    private static DiskFile OpenShared(string path, bool create)
    {
        const FileShare Share = FileShare.ReadWrite | FileShare.Delete;
        return new(create ? PrivateFiles.OpenOrCreateHandle(path, Share) : File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, Share), path);
    }

    private static DiskFile OpenWhenFree(InUseRetry retry, string path, bool create) => retry.Open(path, () => OpenShared(path, create));

    private static void Change(string path, Action change) => Change(path, change, static action => action());

    private static void Change<T>(string path, T argument, Action<T> change) => Translated(argument, Retry is null ? change : Retried(Retry, path, change));

    private static Action<T> Retried<T>(InUseRetry retry, string path, Action<T> change) => argument => retry.Change(path, () => change(argument));

    private static void Translated<T>(T argument, Action<T> action) => Translated((argument, action), static call =>
    {
        call.action(call.argument);
        return true;
    });

    private static TResult Translated<T, TResult>(T argument, Func<T, TResult> function)
    {
        try
        {
            return function(argument);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException(exception.Message, exception);
        }
        catch (IOException exception) when (exception.IsOutOfFiles())
        {
            throw OpenFileLimit.Reached(exception);
        }
    }

    private static string[] Names(string[] paths)
    {
        string[] names = Array.ConvertAll(paths, path => Path.GetFileName(path)!);
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }
}
