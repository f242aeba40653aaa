using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;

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
            manager.Guarded(directory, () => Mark(directory, path, LastCopyMarker));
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
            Keep(directory, path, partition);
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

    /// <summary>Returns the directory's partition if that has moved to a disk that is not here, and lacks the records now.</summary>
    private TopicPartition? LostByMove(string path, string[] files)
    {
        if (!PartitionDirectoryName.TryParse(Path.GetFileName(path), PartitionDirectoryName.Deleted, out TopicPartition partition))
        {
            return null;
        }

        if (manager.Get(partition) is { } log)
        {
            // Only the metadata tells which of several logs will stay.
            bool isNeeded = files.Contains(LastCopyMarker) && (manager.Namesakes.Has(partition) || Lacks(log, path));
            return isNeeded ? partition : null;
        }

        bool isTargetMissing = manager.Moving.Unreported.TargetOf(partition) is { } target
            && !manager.Directories.Any(directory => directory.IsOnline && directory.Meta?.DirectoryId == target);
        return isTargetMissing || files.Contains(LastCopyMarker) ? partition : null;
    }

    private bool Lacks(PartitionLog log, string path) => IsOfTopic(path, log) && LastRecord.In(context.Disk, path)?.IsCoveredBy(log) == false;

    private bool IsOfTopic(string path, PartitionLog log)
    {
        try
        {
            return !DirectoryNames.IsAnotherTopic(PartitionMetadataFile.Read(context.Disk, path), log.TopicId);
        }
        catch (InvalidDataException)
        {
            // A damaged id is no reason to delete records.
            return true;
        }
    }

    /// <summary>A stray has to wait until the partition has gone on, because a stray keeps an only replica from starting empty.</summary>
    private void Keep(LogDirectory directory, string path, TopicPartition partition)
    {
        bool isPassedOver = manager.Get(partition) is { } log
            && !manager.Namesakes.Has(partition)
            && LastRecord.In(context.Disk, path)?.IsContradictedBy(log) == true;
        if (!isPassedOver || !manager.Moving.Unreported.TryRelease(path))
        {
            StorageLog.KeptOriginalOfMove(context.Logger, partition.ToString(), path);
            return;
        }

        string stray = Path.Combine(directory.DirectoryPath, PartitionDirectoryName.Of(partition, context.NewId(), PartitionDirectoryName.Stray));
        Mark(directory, path, Salvage.UncleanMarker);
        context.Disk.MoveDirectory(path, stray);
        directory.Syncer.SyncDirectory(directory.DirectoryPath);
        StorageLog.OriginalOfMoveSetAside(context.Logger, partition.ToString(), stray);
    }

    private void Mark(LogDirectory directory, string path, string marker)
    {
        directory.Room.WithReserve(() => context.Disk.Open(Path.Combine(path, marker), create: true).Dispose());
        directory.Syncer.SyncDirectory(path);
    }
}
