using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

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
        KeptOriginal? kept = files.Length > 0 ? LostByMove(path, files) : null;
        if (kept is not null)
        {
            manager.Moving.Kept.Add(kept);
            manager.Guarded(directory, () => Mark(directory, path, files));
        }

        if (kept is not null && manager.Get(kept.Partition) is not null)
        {
            StorageLog.OriginalOfMoveHasMore(context.Logger, kept.Partition.ToString(), path);
        }
        else if (manager.Directories.FirstOrDefault(static other => !other.IsOnline) is { } offline)
        {
            if (files.Length > 0)
            {
                StorageLog.DeletionPostponed(context.Logger, path, offline.DirectoryPath);
            }
        }
        else if (kept is not null)
        {
            // A stray would keep the partition offline even after an operator has given the records up.
            StorageLog.KeptOriginalOfMove(context.Logger, kept.Partition.ToString(), path);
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

    /// <summary>Returns null unless the directory's partition has moved to a disk that is not here, and may lack the records now.</summary>
    private KeptOriginal? LostByMove(string path, string[] files)
    {
        if (!PartitionDirectoryName.TryParse(Path.GetFileName(path), PartitionDirectoryName.Deleted, out TopicPartition partition))
        {
            return null;
        }

        bool isTargetMissing = manager.Get(partition) is null && manager.Moving.Unreported.TargetOf(partition) is { } target
            && manager.FindOnline(target) is null;
        if (!isTargetMissing && !files.Contains(LastCopyMarker))
        {
            return null;
        }

        var original = KeptOriginal.Read(context.Disk, path, partition);
        return manager.Moving.Kept.IsNeeded(original) ? original : null;
    }

    private void Mark(LogDirectory directory, string path, string[] files)
    {
        // An operator who renames the log back has decided to use it, so it must not count as replaced.
        foreach (string name in files.Where(static name => LogNote.Parse(name)?.Kind == NoteKind.Home))
        {
            context.Disk.DeleteFile(Path.Combine(path, name));
        }

        directory.Room.WithReserve(() => context.Disk.Open(Path.Combine(path, LastCopyMarker), create: true).Dispose());
        directory.Syncer.SyncDirectory(path);
    }
}
