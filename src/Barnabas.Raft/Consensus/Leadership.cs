using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// One epoch of this node as leader: it serves fetches, and commits what a majority has on disk. Owned by <see cref="QuorumMachine"/>, and dropped at the end
/// of the epoch. The log must end where the epoch starts.
/// </summary>
internal sealed class Leadership
{
    private readonly LogOutline _log;
    private readonly VoterProgress _progress;
    private readonly ICollection<QuorumEffect> _effects;
    private readonly List<WaitingFetch> _waiting = [];
    private readonly long _epochStart;
    private long _flushedOffset;

    public Leadership(
        LeaderAndEpoch self, QuorumNode node, LogOutline log, VoterHistory voters, QuorumTimes times, long now, ICollection<QuorumEffect> effects)
    {
        Self = self;
        _log = log;
        _progress = new VoterProgress(node.Key, voters.Current.Voters, times, now);
        _effects = effects;
        _epochStart = log.EndOffset;
        Changes = new Reconfiguration(this, node, voters, log, times, effects);
    }

    public LeaderAndEpoch Self { get; }

    /// <summary>Handles changes to the voter set.</summary>
    public Reconfiguration Changes { get; }

    public IReadOnlyList<ReplicaKey> Successors => _progress.Successors;

    /// <summary>Whether a record of this epoch is committed, and with it everything before.</summary>
    public bool KnowsHighWatermark => _log.HighWatermark > _epochStart;

    /// <summary>
    /// The high watermark to send to followers: -1 until a record of this epoch is committed. Until then a follower may know a higher one than this node, and
    /// an Apache Kafka controller stops if its leader's high watermark decreases.
    /// </summary>
    private long KnownHighWatermark => KnowsHighWatermark ? _log.HighWatermark : -1;

    /// <summary>The replication progress of the other voters.</summary>
    public VoterProgress Progress => _progress;

    public bool HasMajority(long now) => now < _progress.QuorumUntil;

    public long NextDeadline(long now) => Math.Min(
        Math.Min(_progress.NextDeadline(now), Changes.NextDeadline), _waiting.Count == 0 ? long.MaxValue : _waiting.Min(w => w.Until));

    /// <summary>All of the leader's own log is on disk.</summary>
    public void OnFlushed()
    {
        _flushedOffset = _log.EndOffset;
        UpdateHighWatermark();
    }

    public void OnFetch(long now, object token, FetchRequest fetch)
    {
        if (Compare(fetch.LogEnd) is { } refusal)
        {
            _progress.OnOtherLog(now, fetch.Replica);
            _effects.Add(new Answer(token, refusal));
            return;
        }

        _progress.OnFetch(now, fetch.Replica, fetch.LogEnd.Offset, _log.EndOffset);
        UpdateHighWatermark();
        _waiting.Add(new WaitingFetch(token, fetch, now + fetch.MaxWait));
    }

    public void OnFetchSnapshot(long now, object token, FetchSnapshotRequest fetch)
    {
        _progress.OnOtherLog(now, fetch.Replica);
        _effects.Add(new AnswerWithSnapshot(token, Self, fetch.Snapshot, fetch.Position));
    }

    /// <summary>Completes the fetches that are ready, and resends BeginQuorumEpoch to voters that have stopped fetching.</summary>
    public void Tick(long now, PendingRequests requests)
    {
        Changes.Tick(now);
        _progress.Forget(now);
        AnswerWaiting(now);
        foreach (ReplicaKey voter in _progress.TakeSilent(now))
        {
            requests.TrySend(now, voter.Id, new BeginEpochRequest(Self.Epoch, Self.LeaderId, voter));
        }
    }

    /// <summary>Fails the waiting fetches, because this node is no longer the leader.</summary>
    public void End(LeaderAndEpoch successor)
    {
        foreach (WaitingFetch waiting in _waiting)
        {
            _effects.Add(new Answer(waiting.Token, new FetchResponse(ErrorCode.NotLeaderOrFollower, successor, -1)));
        }

        _waiting.Clear();
        Changes.End();
    }

    /// <summary>Returns the response for a follower whose log is not a prefix of this one, or null if it is a prefix.</summary>
    private FetchResponse? Compare(OffsetAndEpoch end)
    {
        var response = new FetchResponse(ErrorCode.None, Self, KnownHighWatermark);
        bool isBeforeLog = end.Offset < _log.Start.Offset || end.Epoch < _log.Start.Epoch || (end.Offset == _log.Start.Offset && end.Epoch != _log.Start.Epoch);
        // A snapshot fills an empty log faster, even if the records are still there.
        if (_log.LatestSnapshot is { Offset: > 0 } snapshot && (isBeforeLog || end.Offset == 0))
        {
            return response with { Snapshot = snapshot };
        }

        OffsetAndEpoch own = _log.EndOf(end.Epoch);
        return own.Epoch != end.Epoch || own.Offset < end.Offset ? response with { DivergingEnd = own } : null;
    }

    private void UpdateHighWatermark()
    {
        // Records of earlier epochs count as committed only together with one of this epoch: until then another leader could still replace them.
        long offset = _progress.MajorityOffset(_flushedOffset);
        if (offset > _epochStart && _log.TryCommit(offset))
        {
            _effects.Add(new Commit(offset));
            Changes.OnCommitted();
        }
    }

    /// <summary>Completes the fetches that have new records or a newer high watermark to return, or whose wait has expired.</summary>
    private void AnswerWaiting(long now)
    {
        foreach (WaitingFetch waiting in _waiting)
        {
            if (IsReady(waiting, now))
            {
                _effects.Add(new AnswerWithBatches(waiting.Token, new FetchResponse(ErrorCode.None, Self, KnownHighWatermark), waiting.Fetch.LogEnd.Offset));
            }
        }

        _waiting.RemoveAll(w => IsReady(w, now));
    }

    private bool IsReady(WaitingFetch waiting, long now) =>
        waiting.Until <= now || waiting.Fetch.LogEnd.Offset < _log.EndOffset || waiting.Fetch.HighWatermark < KnownHighWatermark;

    private sealed record WaitingFetch(object Token, FetchRequest Fetch, long Until);
}
