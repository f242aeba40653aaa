using System.Text;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Storage.Context;

namespace Barnabas.Raft.Quorum;

/// <summary>Preserves a log that may be the last copy, and tells the operator what to do. Owned by the quorum's loop.</summary>
internal sealed class LogGuard(ReplicatedQuorumOptions options, MetadataLog log, StorageContext storage)
{
    /// <summary>Returns the failure that stops the node. After a rollback, the next start finds the log set aside, and follows the leader.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public RaftStorageException StopFor(ConflictingLogException conflict)
    {
        if (!conflict.HasSameBeginning || !options.FollowsRollback)
        {
            return new RaftStorageException(
                $"{conflict.Message} Most controllers seem to have lost their disks. This node stops and keeps {log.Directory}, which may "
                + $"be the last copy of the metadata. {options.RecoveryAdvice} See {options.RecoveryPage}.",
                conflict);
        }

        log.GiveUpUnverified(Encoding.UTF8.GetBytes($$"""{"differences":["{{conflict.Message}}"],"heldTopics":[]}"""));
        return new RaftStorageException(
            $"{conflict.Message} Most controllers seem to have been restored from older copies. This node sets {log.Directory} aside. "
            + $"When it starts again, it follows that controller with retention and compaction paused. See {options.RecoveryPage}.",
            conflict)
        { MayStartAgain = true };
    }

    /// <summary>Keeps the log before the node follows a leader whose history cannot be compared.</summary>
    /// <param name="leaderId">That leader.</param>
    /// <param name="snapshot">The snapshot that is about to replace the log, or null if the log stays in use.</param>
    /// <exception cref="RaftStorageException">The log must not change.</exception>
    public void KeepCopy(int leaderId, OffsetAndEpoch? snapshot = null)
    {
        // A snapshot with the id of the node's own would overwrite that file before the move.
        OffsetAndEpoch? replacement = snapshot is { } id && !log.HasSnapshotFile(id) ? id : null;
        try
        {
            string copy = replacement is { } next ? ReplacedLog.Plan(storage, log.Directory, next) : MetadataStrays.CopyOnce(storage.Disk, log);
            QuorumLog.HistoryUnproven(storage.Logger, leaderId, copy, options.RecoveryPage);
        }
        catch (IOException failure)
        {
            long bytes = replacement is null ? log.Size : 0;
            throw new RaftStorageException(
                $"This node cannot verify that node {leaderId} continues its metadata, so it has to keep a copy of {log.Directory}. "
                + $"The copy failed, and nothing has changed. Make room for about {(bytes >> 20) + 1} MiB on that disk, and start the "
                + $"node again. {failure.Message}",
                failure);
        }
    }
}
