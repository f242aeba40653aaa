using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// Finds out whether a leader continues this node's committed records, because a cluster that was founded again repeats the
/// epochs and offsets. It uses only Kafka's own requests, so it works with any leader. Owned by <see cref="Following"/>.
/// </summary>
internal sealed class HistoryProbe(LeaderAndEpoch leader, LogOutline log)
{
    private (OffsetAndEpoch Id, long Position)? _snapshot;
    private bool _hasSeenBatch;

    /// <summary>Asks for the last committed batch or, if that batch has proved nothing, for the leader's beginning.</summary>
    public QuorumRequest NextFetch(ReplicaKey self)
    {
        long last = log.KnownCommit - 1;
        OffsetAndEpoch from = last > 0 && !_hasSeenBatch ? new(last, log.EpochAt(last)) : default;
        return _snapshot is { } snapshot
            ? new FetchSnapshotRequest(leader.Epoch, self, snapshot.Id, snapshot.Position)
            : new FetchRequest(leader.Epoch, ReplicaKey.Nobody, from, log.HighWatermark, MaxWait: 0) { MaxBytes = 1 };
    }

    /// <summary>Returns whether the leader has passed.</summary>
    /// <exception cref="ConflictingLogException">The leader has another history.</exception>
    public bool OnFetched(FetchResponse fetched)
    {
        if (fetched.Snapshot is { } snapshot)
        {
            _snapshot = (snapshot, 0);
            return false;
        }

        _hasSeenBatch = true;
        return Passes(fetched.Batches.Count == 0 ? false : fetched.SharesHistory);
    }

    /// <inheritdoc cref="OnFetched(FetchResponse)"/>
    public bool OnFetched(FetchSnapshotResponse part)
    {
        long next = part.Position + part.Bytes.Length;
        _snapshot = _snapshot is { } snapshot && next < part.Size ? (snapshot.Id, next) : null;
        return Passes(part.SharesHistory);
    }

    private bool Passes(bool? sharesHistory) => sharesHistory == false
        ? throw new ConflictingLogException(
            $"Controller {leader.LeaderId}, which leads epoch {leader.Epoch}, does not continue this node's metadata, "
            + $"although everything below offset {log.KnownCommit} was committed.")
        : sharesHistory == true;
}
