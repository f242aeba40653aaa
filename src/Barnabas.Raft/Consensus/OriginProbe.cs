using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// Follows a conflict between two logs, and finds out whether the logs began alike. The probe asks for this node's oldest record, and
/// then for offset 0, which a leader answers with its snapshot if it has one. Owned by <see cref="Following"/>.
/// </summary>
internal sealed class OriginProbe(LeaderAndEpoch leader, LogOutline log)
{
    private long _offset = Math.Max(log.Start.Offset, 1);
    private (OffsetAndEpoch Id, long Position)? _snapshot;

    private OffsetAndEpoch Position => _offset == 0 ? default : new OffsetAndEpoch(_offset, log.EpochAt(_offset - 1));

    public QuorumRequest NextFetch() => _snapshot is { } snapshot
        ? new FetchSnapshotRequest(leader.Epoch, ReplicaKey.Nobody, snapshot.Id, snapshot.Position)
        : new FetchRequest(leader.Epoch, ReplicaKey.Nobody, Position, log.HighWatermark, MaxWait: 0) { MaxBytes = 1 };

    /// <exception cref="ConflictingLogException">The probe has its result.</exception>
    public void OnResponse(QuorumResponse response)
    {
        if (response.SharesHistory)
        {
            throw Conflict("lacks metadata that this node has committed", hasSameBeginning: true);
        }

        _snapshot = response switch
        {
            FetchResponse { Snapshot: { } id } => (id, 0),
            FetchSnapshotResponse { Match: HistoryMatch.Unknown } part when _snapshot is var (id, _) && part.Position + part.Bytes.Length < part.Size =>
                (id, part.Position + part.Bytes.Length),
            _ => null,
        };
        if (_snapshot is null)
        {
            _offset = _offset > 0 ? 0 : throw Conflict("shares no history with this node", hasSameBeginning: false);
        }
    }

    /// <summary>A damaged record is passed over. Any other request is repeated, because a failure proves nothing.</summary>
    public void OnRefused(ErrorCode error)
    {
        _offset = error is ErrorCode.CorruptMessage or ErrorCode.UnknownServerError ? 0 : _offset;
        _snapshot = null;
    }

    private ConflictingLogException Conflict(string finding, bool hasSameBeginning) =>
        new($"Controller {leader.LeaderId}, which leads epoch {leader.Epoch}, {finding}.") { HasSameBeginning = hasSameBeginning };
}
