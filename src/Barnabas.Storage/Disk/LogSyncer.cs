namespace Barnabas.Storage.Disk;

/// <summary>
/// The only code of the storage that syncs. There is one for each log directory. Once a sync has failed, all later ones fail without asking the disk, which
/// has dropped what it could not write and would report success. Thread-safe; never called under an append lock.
/// </summary>
/// <param name="disk">The disk of the log directory.</param>
/// <param name="directory">Path of the log directory.</param>
internal sealed class LogSyncer(IDisk disk, string directory)
{
    private const string Temporary = ".tmp";

    private readonly Lock _syncingNames = new();
    private volatile SyncFailedException? _failure;
    private long _changes;
    private long _synced;

    /// <summary>Called for each sync that the file system does not offer. Names are then as durable as it makes them.</summary>
    public Action<SyncUnsupportedException>? OnUnsupported { get; init; }

    /// <summary>Learns how long each sync takes.</summary>
    public SyncWidth? Width { get; init; }

    /// <summary>Returns a syncer for a file that belongs to no loaded log directory.</summary>
    public static LogSyncer Beside(IDisk disk, string path) => new(disk, Path.GetDirectoryName(path)!);

#pragma warning disable RS0030
    public void Sync(IDiskFile file, string path) => Run(path, file.Flush);

    public void SyncData(IDiskFile file, string path) => Run(path, file.FlushData);

    public void SyncDirectory(string path) => Run(path, () => disk.SyncDirectory(path));
#pragma warning restore RS0030

    public void Sync(string path)
    {
        using IDiskFile file = disk.Open(path, create: false);
        Sync(file, path);
    }

    /// <summary>Writes and syncs the next content of a file under a temporary name, and returns that. Renaming it replaces the file atomically.</summary>
    public string Prepare(string path, ReadOnlySpan<byte> content)
    {
        string temporary = path + Temporary;
        using IDiskFile file = disk.Open(temporary, create: true);
        file.SetLength(0);
        file.Write(content, 0);
        Sync(file, temporary);
        return temporary;
    }

    /// <summary>Replaces a file so that a reader, or a start after a crash, finds either the old content or the new.</summary>
    public void Replace(string path, ReadOnlySpan<byte> content)
    {
        disk.MoveFile(Prepare(path, content), path);
        SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Called after a name in the log directory itself has changed. Returns the number of the change.</summary>
    public long OnNameChanged() => Interlocked.Increment(ref _changes);

    public bool IsSynced(long change) => Volatile.Read(ref _synced) >= change;

    /// <summary>Returns when a change of a name is durable. One sync covers all changes before it.</summary>
    public void SyncNames(long change)
    {
        if (IsSynced(change))
        {
            return;
        }

        lock (_syncingNames)
        {
            if (_synced < change)
            {
                long changes = Volatile.Read(ref _changes);
                SyncDirectory(directory);
                Volatile.Write(ref _synced, changes);
            }
        }
    }

    /// <summary>Returns when every change of a name so far is durable.</summary>
    public void SyncNames()
    {
        ThrowIfFailed(directory);
        SyncNames(Volatile.Read(ref _changes));
    }

    /// <summary>Also reports a failure that no caller has seen, such as that of a log that was being deleted.</summary>
    public void ThrowIfFailed(string path)
    {
        if (_failure is { } earlier)
        {
            throw new SyncFailedException(path, $"an earlier sync in {directory} has failed", earlier);
        }
    }

    /// <summary>A directory has to be opened first, which can fail without any loss.</summary>
    private static bool HasReachedDisk(IOException failure) =>
        !failure.IsOutOfFiles() && failure is not (FileInUseException or DirectoryNotFoundException or FileNotFoundException);

    private void Run(string path, Action sync)
    {
        ThrowIfFailed(path);
        SyncWidth.Sync timed = Width?.Begin() ?? default;
        try
        {
            sync();
        }
        catch (SyncUnsupportedException refusal)
        {
            OnUnsupported?.Invoke(refusal);
        }
        catch (IOException failure) when (HasReachedDisk(failure))
        {
            _failure = failure as SyncFailedException ?? new(path, failure.Message, failure);
            throw _failure;
        }
        finally
        {
            Width?.End(timed);
        }
    }
}
