using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Log;

/// <summary>
/// Moves a log that a snapshot replaces to a stray directory, which needs no room for a second copy. The move is planned first, and
/// is due once the snapshot has its final name. So a start after a crash either finishes the move or drops the plan. Stateless.
/// </summary>
internal static class ReplacedLog
{
    private const string Unfinished = "move.unfinished";

    /// <summary>The lines name the stray directory, the snapshot, and then the segments.</summary>
    private const string PlanName = "move.plan";

    /// <summary>Copies only the small files that both logs need. Returns the path that the stray directory will have.</summary>
    public static string Plan(StorageContext storage, string log, OffsetAndEpoch snapshot)
    {
        IDisk disk = storage.Disk;
        LogSyncer syncer = LogSyncer.Beside(disk, log);
        string target = Path.Combine(log, Unfinished);
        string stray = MetadataStrays.PathOf(log, storage.NewId());
        disk.CreateDirectory(target);
        foreach (string name in disk.Files(log).Where(static name => !IsOfRecords(name)))
        {
            syncer.Replace(Path.Combine(target, name), disk.ReadFile(Path.Combine(log, name)));
        }

        string[] plan = [Path.GetFileName(stray), SnapshotFileName.Of(snapshot), .. SegmentsOf(disk, log)];
        disk.ReplaceFile(Path.Combine(target, PlanName), string.Join('\n', plan));
        syncer.SyncDirectory(log);
        return stray;
    }

    public static bool IsPlanned(IDisk disk, string log) => disk.DirectoryExists(Path.Combine(log, Unfinished));

    /// <summary>Finishes or drops a planned move. The log must be closed.</summary>
    public static void Settle(IDisk disk, string log)
    {
        if (!IsPlanned(disk, log))
        {
            return;
        }

        string target = Path.Combine(log, Unfinished);
        string planPath = Path.Combine(target, PlanName);
        string[] plan = disk.FileExists(planPath) ? disk.ReadText(planPath).Split('\n') : [];

        // Other segments mean that software which ignores the plan has continued the log.
        if (plan is [var stray, var snapshot, .. var segments]
            && disk.FileExists(Path.Combine(log, snapshot))
            && SegmentsOf(disk, log).All(segments.Contains))
        {
            Move(disk, log, snapshot, Path.Combine(Path.GetDirectoryName(log)!, stray));
        }
        else if (disk.Files(target).Any(IsOfRecords))
        {
            throw new RaftStorageException(
                $"{target} holds part of an earlier metadata log, and the files around it have changed since that move was interrupted. "
                + "Move that directory out of the log directories, and start the node again.");
        }
        else
        {
            disk.DeleteDirectory(target);
            LogSyncer.Beside(disk, log).SyncDirectory(log);
        }
    }

    private static void Move(IDisk disk, string log, string snapshot, string stray)
    {
        LogSyncer syncer = LogSyncer.Beside(disk, log);
        string target = Path.Combine(log, Unfinished);

        // The process may have been killed before the snapshot's name was durable.
        syncer.SyncDirectory(log);
        foreach (string name in disk.Files(log).Where(IsOfRecords))
        {
            // Another thread may still be writing a snapshot.
            if (name != snapshot && !name.EndsWith(SnapshotFileName.PartialSuffix, StringComparison.Ordinal))
            {
                disk.MoveFile(Path.Combine(log, name), Path.Combine(target, name));
            }
        }

        syncer.SyncDirectory(target);
        syncer.SyncDirectory(log);
        disk.MoveDirectory(target, stray);
        syncer.SyncDirectory(Path.GetDirectoryName(log)!);
        syncer.SyncDirectory(log);
        disk.DeleteFile(Path.Combine(stray, PlanName));
    }

    /// <summary>The names of segments, indexes, snapshots and notes begin with an offset.</summary>
    private static bool IsOfRecords(string name) =>
        char.IsAsciiDigit(name[0]) || name.StartsWith("leader-epoch-checkpoint", StringComparison.Ordinal);

    private static IEnumerable<string> SegmentsOf(IDisk disk, string log) =>
        disk.Files(log).Where(static name => name.EndsWith(".log", StringComparison.Ordinal));
}
