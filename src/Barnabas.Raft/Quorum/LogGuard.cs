using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Storage;

namespace Barnabas.Raft.Quorum;

/// <summary>Preserves a log that may be the last copy, and tells the operator what to do. Owned by the quorum's loop.</summary>
internal sealed class LogGuard(ReplicatedQuorumOptions options, MetadataLog log, StorageContext storage)
{
    /// <summary>The failure that stops the node.</summary>
    public RaftStorageException StopFor(ConflictingLogException conflict) => new(
        $"{conflict.Message} Most controllers seem to have lost their disks. This node stops and keeps {log.Directory}, which may "
        + $"be the last copy of the metadata. {options.RecoveryAdvice} See {options.RecoveryPage}.",
        conflict);

    /// <summary>Lets the quorum's owner review a change, and then copies the log.</summary>
    /// <exception cref="RaftStorageException">The log must not change.</exception>
    public void Prepare(UnprovenChange change, int leaderId)
    {
        try
        {
            IReadOnlyCollection<Guid> held = options.Review?.Invoke(change) ?? [];
            string copy = MetadataStrays.CopyOnce(storage.Disk, log);
            HeldTopicsFile.Write(storage.Disk, copy, held);
            QuorumLog.HistoryUnproven(storage.Logger, leaderId, copy, options.RecoveryPage);
        }
        catch (ConflictingLogException conflict)
        {
            throw StopFor(conflict);
        }
        catch (IOException failure)
        {
            throw new RaftStorageException(
                $"This node cannot verify that node {leaderId} continues its metadata, so it has to keep a copy of {log.Directory}. "
                + $"The copy failed, and nothing has changed. Make room for about {(log.Size >> 20) + 1} MiB and a new snapshot on that "
                + $"disk, and start the node again. {failure.Message}",
                failure);
        }
    }
}
