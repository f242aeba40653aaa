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

    /// <summary>Lets the quorum's owner review a change, and arranges that the log is kept if the change may lose anything.</summary>
    /// <exception cref="RaftStorageException">The log must not change.</exception>
    public void Prepare(UnprovenChange change, int leaderId)
    {
        if (Review(change) is not { } findings)
        {
            return;
        }

        // A truncation leaves files in use, and a snapshot with the id of the node's own would overwrite that file before the move.
        OffsetAndEpoch? replacement = change.Snapshot is { Id: var id } && !log.HasSnapshotFile(id) ? id : null;
        try
        {
            string copy = replacement is { } snapshot ? ReplacedLog.Plan(storage, log.Directory, snapshot, findings) : Copy(findings);
            QuorumLog.HistoryUnproven(storage.Logger, leaderId, copy, options.RecoveryPage);
        }
        catch (IOException failure)
        {
            long bytes = replacement is null ? log.Size : findings.Length;
            throw new RaftStorageException(
                $"This node cannot verify that node {leaderId} continues its metadata, so it has to keep a copy of {log.Directory}. "
                + $"The copy failed, and nothing has changed. Make room for about {(bytes >> 20) + 1} MiB on that disk, and start the "
                + $"node again. {failure.Message}",
                failure);
        }
    }

    private byte[]? Review(UnprovenChange change)
    {
        try
        {
            return options.Review is { } review ? review(change) : [];
        }
        catch (ConflictingLogException conflict)
        {
            throw StopFor(conflict);
        }
    }

    private string Copy(byte[] findings)
    {
        string copy = MetadataStrays.CopyOnce(storage.Disk, log);
        MetadataStrays.WriteFindings(storage.Disk, copy, findings);
        return copy;
    }
}
