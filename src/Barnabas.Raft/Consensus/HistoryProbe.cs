using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// Looks for proof that a leader continues this node's committed records, because controllers with empty or outdated disks
/// repeat epochs and offsets. It asks for the last record that both logs can have. If retention has deleted that record, it
/// reads the header of the leader's snapshot. It uses only Kafka's own requests, so it works with any leader. Owned by
/// <see cref="Following"/>.
/// </summary>
internal sealed class HistoryProbe(LeaderAndEpoch leader, LogOutline log)
{
    /// <summary>The leader lacks this node's records from here on.</summary>
    private long _divergence = long.MaxValue;
    private (OffsetAndEpoch Id, long Position)? _snapshot;

    /// <summary>
    /// The last inconclusive snapshot. A leader may offer it although it still has the record: for any earlier epoch, and for any
    /// other epoch at the snapshot's own offset.
    /// </summary>
    private OffsetAndEpoch _offered;

    /// <summary>How many of the last records are passed over, because they are damaged.</summary>
    private long _skipped;

    /// <summary>
    /// How far the next request looks back for records that a later epoch has replaced. One request for each of those records
    /// could take so long that a leader who needs this node resigns.
    /// </summary>
    private long _stride;

    /// <summary>A snapshot that the node must install before it appends, because the leader has passed without proof.</summary>
    public OffsetAndEpoch? RequiredSnapshot { get; private set; }

    /// <summary>Whether the leader has passed with a batch that this node could not compare, because it has only a snapshot of its own.</summary>
    public bool NeedsCopy { get; private set; }

    /// <summary>Whether the leader that has passed is known to continue every record that may be committed.</summary>
    public bool IsProven => RequiredSnapshot is null && (_divergence == long.MaxValue || log.KnowsCommit);

    /// <summary>Whether the leader provably lacks a record that this node must not give up.</summary>
    public bool HasConflict { get; private set; }

    /// <summary>The leader that has passed lacks this node's records from this offset on, if not from an earlier one.</summary>
    public long Divergence => _divergence;

    /// <summary>Whether the leader has failed to serve a request. Its other responses then do not show that it can lead.</summary>
    public bool WasRefused { get; private set; }

    private long Last => Math.Min(_divergence, log.EndOffset) - 1;

    private OffsetAndEpoch Position => Last - _skipped - _stride is var offset && offset != _offered.Offset
        ? new(offset, Math.Max(log.EpochAt(offset - 1), _offered.Epoch))
        : _offered;

    /// <summary>The requests are anonymous, so that the leader does not count this node as its follower yet.</summary>
    public QuorumRequest NextFetch() => _snapshot is { } snapshot
        ? new FetchSnapshotRequest(leader.Epoch, ReplicaKey.Nobody, snapshot.Id, snapshot.Position)
        : new FetchRequest(leader.Epoch, ReplicaKey.Nobody, Position, log.HighWatermark, MaxWait: 0) { MaxBytes = 1 };

    /// <summary>Returns whether the leader has passed, unless the probe <see cref="HasConflict"/>.</summary>
    public bool OnFetched(FetchResponse fetched)
    {
        HasConflict |= fetched.Match == HistoryMatch.Different;

        // Epochs never fall, so the logs then also differ from the requested offset up to the last one.
        bool isReplaced = fetched is { Match: HistoryMatch.Unknown, Batches: [var batch, ..] } && batch.Epoch > log.EpochAt(Last);
        if (_stride > 0)
        {
            // Any other response proves nothing about the later records, so the search resumes with the last one.
            _divergence = isReplaced ? Last - _stride : _divergence;
            _stride = isReplaced ? Bounded(2 * _stride) : 0;
            return false;
        }

        if (fetched.Snapshot is { } snapshot)
        {
            _snapshot = (snapshot, 0);
        }
        else if (fetched.Match == HistoryMatch.Unknown)
        {
            _divergence = fetched.DivergingEnd is { } end ? Math.Min(Last, Math.Min(end.Offset, log.CommonEnd(end))) : Last;
            _skipped = 0;
            HasConflict |= _divergence < log.KnownCommit;
            _stride = isReplaced ? Bounded(1) : 0;
        }

        NeedsCopy = fetched.Match == HistoryMatch.Inconclusive;
        return fetched.Match == HistoryMatch.Same || NeedsCopy;
    }

    /// <inheritdoc cref="OnFetched(FetchResponse)"/>
    public bool OnFetched(FetchSnapshotResponse part)
    {
        HasConflict |= part.Match == HistoryMatch.Different;
        if (_snapshot is not var (id, _))
        {
            return false;
        }

        long next = part.Position + part.Bytes.Length;
        _snapshot = part.Match == HistoryMatch.Unknown && next < part.Size ? (id, next) : null;
        if (part.Match == HistoryMatch.Same && id.Offset > log.Start.Offset && id.Offset <= log.EndOffset && log.EpochAt(id.Offset - 1) != id.Epoch)
        {
            _divergence = Math.Min(_divergence, id.Offset - 1);
        }

        if (part.Match != HistoryMatch.Inconclusive)
        {
            return part.Match == HistoryMatch.Same;
        }

        OffsetAndEpoch asked = Position;
        _offered = id;
        if (Position != asked)
        {
            return false;
        }

        if (_skipped > 0 && id.Offset <= Last)
        {
            // This snapshot lacks records that the node may have acknowledged, so the damaged records get another try.
            _skipped = 0;
            return false;
        }

        // A healthy cluster looks the same after an absence, so a mere lack of proof is no conflict.
        HasConflict |= id.Offset < log.KnownCommit || id.Epoch < log.EpochAt(log.KnownCommit - 1);
        RequiredSnapshot = id;
        return true;
    }

    public void OnRefused(ErrorCode error)
    {
        if (_snapshot is null && _stride == 0 && error is ErrorCode.CorruptMessage or ErrorCode.UnknownServerError)
        {
            SkipRecords();
        }

        _stride = 0;
        (_snapshot, WasRefused) = (null, true);
    }

    /// <summary>Committed records are compared one by one, because a difference there is a conflict.</summary>
    private long Bounded(long stride) => Math.Max(0, Math.Min(stride, Last - log.KnownCommit));

    /// <summary>Any record of the same epoch proves that both logs have the epoch from the same leader.</summary>
    private void SkipRecords()
    {
        long first = Math.Max(log.EndOf(log.EpochAt(Last) - 1).Offset, log.Start.Offset);
        _skipped = Last - _skipped > first ? Math.Min((2 * _skipped) + 1, Last - first) : 0;
    }
}
