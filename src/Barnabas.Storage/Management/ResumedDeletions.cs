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

    private readonly long _freesUntil = context.UptimeAfter(MaxFreeingMs);

    public void Resume(LogDirectory directory, string path) => manager.Guarded(directory, () =>
    {
        bool hasFiles = directory.IsOnline && context.Disk.Files(path).Length > 0;
        if (manager.Directories.FirstOrDefault(static other => !other.IsOnline) is { } offline)
        {
            // The name also proves that the copy is complete, if that disk returns.
            if (hasFiles)
            {
                StorageLog.DeletionPostponed(context.Logger, path, offline.DirectoryPath);
            }
        }
        else if (hasFiles && LostByMove(path) is { } partition)
        {
            string stray = Path.Combine(directory.DirectoryPath, PartitionDirectoryName.Of(partition, context.NewId(), PartitionDirectoryName.Stray));
            context.Disk.MoveDirectory(path, stray);
            directory.Syncer.SyncDirectory(directory.DirectoryPath);
            StorageLog.KeptOriginalOfMove(context.Logger, partition.ToString(), stray);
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

    /// <summary>Returns the directory's partition if that has moved away, and no log directory has its log.</summary>
    private TopicPartition? LostByMove(string path) =>
        PartitionDirectoryName.TryParse(Path.GetFileName(path), PartitionDirectoryName.Deleted, out TopicPartition partition)
        && manager.Get(partition) is null
        && manager.Moving.Unreported.TargetOf(partition) is { } target
        && manager.Directories.All(directory => directory.Meta?.DirectoryId != target)
            ? partition
            : null;
}
