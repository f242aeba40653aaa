using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>Makes new and changed names in one directory survive a power loss, with one fsync for all changes before it. Thread-safe.</summary>
internal sealed class DirectorySync(IDisk disk, string path)
{
    private readonly Lock _syncing = new();
    private long _changes;
    private long _synced;

    /// <summary>Registers that a name has just been changed. Pass the result to <see cref="Sync(long)"/> to make the change durable.</summary>
    public long Changed() => Interlocked.Increment(ref _changes);

    public bool IsSynced(long change) => Volatile.Read(ref _synced) >= change;

    /// <summary>Returns when a change is on the disk. Does nothing if an earlier sync has covered it.</summary>
    public void Sync(long change)
    {
        if (IsSynced(change))
        {
            return;
        }

        lock (_syncing)
        {
            if (_synced < change)
            {
                long changes = Volatile.Read(ref _changes);
                disk.SyncDirectory(path);
                Volatile.Write(ref _synced, changes);
            }
        }
    }

    /// <summary>Returns when every change so far is on the disk.</summary>
    public void Sync() => Sync(Volatile.Read(ref _changes));
}
