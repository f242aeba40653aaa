using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Log;

/// <summary>Keeps a whole metadata log in a <c>-stray</c> directory beside it, which no node opens or deletes. Stateless.</summary>
internal static class MetadataStrays
{
    private const int CopyBytes = 1 << 20;

    /// <returns>The stray, which is synced.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public static string Copy(StorageContext storage, string log)
    {
        IDisk disk = storage.Disk;
        LogSyncer syncer = LogSyncer.Beside(disk, log);
        byte[] buffer = new byte[CopyBytes];

        // An interrupted copy must not look like a whole one.
        string partial = Path.Combine(log, "copy.unfinished");
        if (disk.DirectoryExists(partial))
        {
            disk.DeleteDirectory(partial);
        }

        disk.CreateDirectory(partial);
        foreach (string name in disk.Files(log).Where(static name => !name.EndsWith("index", StringComparison.Ordinal)))
        {
            using IDiskFile from = disk.Open(Path.Combine(log, name), create: false);
            using IDiskFile to = disk.Open(Path.Combine(partial, name), create: true);
            from.CopyTo(to, 0, from.Length, buffer);
            syncer.Sync(to, Path.Combine(partial, name));
        }

        syncer.SyncDirectory(partial);
        string stray = NewPath(storage, log);
        disk.MoveDirectory(partial, stray);
        syncer.SyncDirectory(Path.GetDirectoryName(log)!);
        return stray;
    }

    /// <summary>Renames a closed log, so that the next start has none.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static void SetAside(StorageContext storage, string log)
    {
        storage.Disk.MoveDirectory(log, NewPath(storage, log));
        LogSyncer.Beside(storage.Disk, log).SyncDirectory(Path.GetDirectoryName(log)!);
    }

    private static string NewPath(StorageContext storage, string log) => Path.Combine(
        Path.GetDirectoryName(log)!,
        PartitionDirectoryName.Of(new TopicPartition(DirectoryNames.MetadataTopic, 0), storage.NewId(), PartitionDirectoryName.Stray));
}
