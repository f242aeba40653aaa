using System.Collections.Concurrent;

namespace Barnabas.Storage.Disk.Watching;

/// <summary>Reports each call to a disk to the <see cref="DiskActivity"/> of its directory. Thread-safe.</summary>
internal sealed class WatchedDisk(IDisk disk, DiskWatch watch) : IDisk, ISuffixSearch
{
    private readonly ConcurrentDictionary<DiskActivity, (long Total, long Usable)> _lastSpace = [];

    public IDiskFile Open(string path, bool create)
    {
        DiskActivity activity = watch.Of(path);
        using DiskActivity.Scope call = activity.Begin(DiskCall.Open, path);
        return new WatchedFile(disk.Open(path, create), path, activity);
    }

    /// <summary>Returns the last known figures while the disk does not answer, so that metrics and DescribeLogDirs do not wait for it.</summary>
    public (long Total, long Usable) Space(string path)
    {
        DiskActivity activity = watch.Of(path);
        bool mayHang = activity.IsStalled || activity.Stall?.Call == DiskCall.LookUp;
        if (mayHang && _lastSpace.TryGetValue(activity, out var known))
        {
            return known;
        }

        using DiskActivity.Scope call = activity.Begin(DiskCall.LookUp, path);
        return _lastSpace[activity] = disk.Space(path);
    }

    public bool FileExists(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, path);
        return disk.FileExists(path);
    }

    public long FileLength(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, path);
        return disk.FileLength(path);
    }

    public long LastModified(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, path);
        return disk.LastModified(path);
    }

    public void SetLastModified(string path, long milliseconds)
    {
        using DiskActivity.Scope call = Begin(DiskCall.Change, path);
        disk.SetLastModified(path, milliseconds);
    }

    public void DeleteFile(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.Delete, path);
        disk.DeleteFile(path);
    }

    public void MoveFile(string from, string to)
    {
        using DiskActivity.Scope call = Begin(DiskCall.Change, from);
        disk.MoveFile(from, to);
    }

    public bool DirectoryExists(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, path);
        return disk.DirectoryExists(path);
    }

    public void CreateDirectory(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.Create, path);
        disk.CreateDirectory(path);
    }

    public void MoveDirectory(string from, string to)
    {
        using DiskActivity.Scope call = Begin(DiskCall.Change, from);
        disk.MoveDirectory(from, to);
    }

    public void DeleteDirectory(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.Delete, path);
        disk.DeleteDirectory(path);
    }

    public bool IsLink(string directory)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, directory);
        return disk.IsLink(directory);
    }

    public string[] Files(string directory)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, directory);
        return disk.Files(directory);
    }

    public string[] Directories(string directory)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, directory);
        return disk.Directories(directory);
    }

    string[] ISuffixSearch.DirectoriesEndingIn(string directory, string suffix)
    {
        using DiskActivity.Scope call = Begin(DiskCall.LookUp, directory);
        return ISuffixSearch.On(disk, directory, suffix);
    }

    public IDisposable? TryLock(string path)
    {
        using DiskActivity.Scope call = Begin(DiskCall.Open, path);
        return disk.TryLock(path);
    }

    public void SyncDirectory(string path)
    {
        using DiskActivity.SyncScope call = watch.Of(path).BeginSync(path);
#pragma warning disable RS0030 // Passes on what the syncer asks for.
        using SyncSteps.Scope step = watch.Of(path).Steps.Begin();
        disk.SyncDirectory(path);
#pragma warning restore RS0030
    }

    private DiskActivity.Scope Begin(DiskCall call, string path) => watch.Of(path).Begin(call, path);
}
