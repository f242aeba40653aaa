using System.Security.Cryptography;
using System.Text;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Raft.Log;

/// <summary>Keeps a whole metadata log in a <c>-stray</c> directory beside it, which no node opens or deletes. Stateless.</summary>
internal static class MetadataStrays
{
    /// <summary>The file in a stray that says how the leader's metadata differed. The node pauses its cleanup while such a stray exists.</summary>
    public const string Findings = "unverified-changes.json";

    private const int CopyBytes = 1 << 20;
    private const string Unfinished = "copy.unfinished";

    /// <summary>Opening a log rebuilds or deletes these files. In an open log, some of them may vanish during the copy.</summary>
    private static readonly string[] NeedlessEndings = ["index", "index.deleted", ".log.deleted", ".part", ".tmp"];

    /// <returns>The stray, which is synced.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public static string Copy(StorageContext storage, string log) => Copy(storage.Disk, log, PathOf(log, storage.NewId()));

    /// <summary>Copies a log unless it has not changed since the last call, so that retries do not fill the disk.</summary>
    /// <inheritdoc cref="Copy(StorageContext, string)"/>
    public static string CopyOnce(IDisk disk, MetadataLog log)
    {
        long? timestamp = log.TimestampAt(log.EndOffset - 1) ?? log.HeaderOfSnapshotAt(log.EndOffset)?.Timestamp;
        byte[] hash = SHA256.HashData(Encoding.ASCII.GetBytes($"{log.EndOffset} {log.LastEpoch} {timestamp}"));
        string stray = PathOf(log.Directory, new Guid(hash.AsSpan(0, 16)));
        if (!disk.DirectoryExists(stray))
        {
            return Copy(disk, log.Directory, stray);
        }

        // The process may have been killed right after the rename.
        LogSyncer.Beside(disk, log.Directory).SyncDirectory(Path.GetDirectoryName(stray)!);
        return stray;
    }

    /// <summary>The paths of the metadata log's strays in a log directory.</summary>
    public static IEnumerable<string> In(IDisk disk, string logDirectory) =>
        from stray in StrayDirectories.In(disk, logDirectory)
        where stray.Partition.Topic == DirectoryNames.MetadataTopic
        select stray.Path;

    /// <summary>Renames a closed log, so that the next start has none.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static void SetAside(StorageContext storage, string log)
    {
        storage.Disk.MoveDirectory(log, PathOf(log, storage.NewId()));
        LogSyncer.Beside(storage.Disk, log).SyncDirectory(Path.GetDirectoryName(log)!);
    }

    /// <summary>Deletes an interrupted copy, and the findings that a copy brings along when it is renamed back.</summary>
    public static void DeleteLeftovers(IDisk disk, string log)
    {
        if (disk.DirectoryExists(Path.Combine(log, Unfinished)))
        {
            disk.DeleteDirectory(Path.Combine(log, Unfinished));
        }

        if (disk.FileExists(Path.Combine(log, Findings)))
        {
            disk.DeleteFile(Path.Combine(log, Findings));
        }
    }

    private static string Copy(IDisk disk, string log, string stray)
    {
        LogSyncer syncer = LogSyncer.Beside(disk, log);
        byte[] buffer = new byte[CopyBytes];

        // An interrupted copy must not look like a whole one.
        string partial = Path.Combine(log, Unfinished);
        DeleteLeftovers(disk, log);
        disk.CreateDirectory(partial);
        try
        {
            foreach (string name in disk.Files(log).Where(IsNeeded))
            {
                using IDiskFile from = disk.Open(Path.Combine(log, name), create: false);
                using IDiskFile to = disk.Open(Path.Combine(partial, name), create: true);
                from.CopyTo(to, 0, from.Length, buffer);
                syncer.Sync(to, Path.Combine(partial, name));
            }
        }
        catch (IOException)
        {
            // The copy may have taken the last free space.
            disk.DeleteDirectory(partial);
            throw;
        }

        syncer.SyncDirectory(partial);
        disk.MoveDirectory(partial, stray);
        syncer.SyncDirectory(Path.GetDirectoryName(log)!);
        return stray;
    }

    private static bool IsNeeded(string name) => !NeedlessEndings.Any(ending => name.EndsWith(ending, StringComparison.Ordinal));

    public static string PathOf(string log, Guid id) => Path.Combine(
        Path.GetDirectoryName(log)!,
        PartitionDirectoryName.Of(new TopicPartition(DirectoryNames.MetadataTopic, 0), id, PartitionDirectoryName.Stray));
}
