using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Management;

/// <summary>
/// Decides about the <c>-delete</c> directories that a start finds. One of them may be the original of a move, which is the
/// last whole log if the other disk is lost. Used once, when the logs and the unreported moves are loaded.
/// </summary>
internal sealed class ResumedDeletions(LogManager manager, DeletedLogs deleted, StorageContext context)
{
    /// <summary>The start itself needs a little room, but thousands of directories must not delay it.</summary>
    private const long MaxFreeingMs = 200;

    /// <summary>Outlasts the report of the move. The ending makes a load remove the file, if the log is ever renamed back.</summary>
    private const string LastCopyMarker = "last-copy.deleted";

    private readonly long _freesUntil = context.UptimeAfter(MaxFreeingMs);

    public void Resume(LogDirectory directory, string path) => manager.Guarded(directory, () =>
    {
        string[] files = directory.IsOnline ? context.Disk.Files(path) : [];
        TopicPartition? lost = files.Length > 0 ? LostByMove(path, files) : null;
        if (lost is not null)
        {
            manager.Guarded(directory, () => Mark(directory, path));
        }

        if (manager.Directories.FirstOrDefault(static other => !other.IsOnline) is { } offline)
        {
            if (files.Length > 0)
            {
                StorageLog.DeletionPostponed(context.Logger, path, offline.DirectoryPath);
            }
        }
        else if (lost is { } partition)
        {
            // A stray would keep the partition offline even after an operator has given the records up.
            StorageLog.KeptOriginalOfMove(context.Logger, partition.ToString(), path);
        }
        else
        {
            deleted.Add(path, due: long.MinValue);
            if (context.Uptime < _freesUntil)
            {
                context.Disk.DeleteFilesIn(path);
            }
        }
    });

    /// <summary>Returns the directory's partition if that has moved to a disk that is not here, and has no log now.</summary>
    private TopicPartition? LostByMove(string path, string[] files)
    {
        if (!PartitionDirectoryName.TryParse(Path.GetFileName(path), PartitionDirectoryName.Deleted, out TopicPartition partition)
            || manager.Get(partition) is not null)
        {
            return null;
        }

        bool isTargetMissing = manager.Moving.Unreported.TargetOf(partition) is { } target
            && !manager.Directories.Any(directory => directory.IsOnline && directory.Meta?.DirectoryId == target);
        return isTargetMissing || files.Contains(LastCopyMarker) ? partition : null;
    }

    private void Mark(LogDirectory directory, string path)
    {
        directory.Room.WithReserve(() => context.Disk.Open(Path.Combine(path, LastCopyMarker), create: true).Dispose());
        directory.Syncer.SyncDirectory(path);
    }
}
