using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// Looks for proof that a leader continues this node's committed records, because controllers with empty or outdated disks
/// repeat epochs and offsets. It asks for the last record that both logs can have. If retention has deleted that record, it
/// reads the header of the leader's snapshot. It uses only Kafka's own requests, so it works with any leader. Owned by
/// <see cref="Following"/>.
/// </summary>
internal sealed class HistoryProbe(LeaderAndEpoch leader, LogOutline log, ICollection<QuorumEffect> effects)
{
    /// <summary>The leader lacks this node's records from here on.</summary>
    private long _divergence = long.MaxValue;
    private (OffsetAndEpoch Id, long Position)? _snapshot;

    /// <summary>Apache Kafka offers its snapshot for any epoch before the snapshot's, even if it still has the record.</summary>
    private int _lowestEpoch;
    private bool _skipsLastRecord;

    /// <summary>A snapshot that the node must install before it appends, because the leader has passed without proof.</summary>
    public OffsetAndEpoch? RequiredSnapshot { get; private set; }

    private long Last => Math.Min(_divergence, log.EndOffset) - 1;

    private OffsetAndEpoch Position => _skipsLastRecord ? default : new(Last, Math.Max(log.EpochAt(Last - 1), _lowestEpoch));

    public QuorumRequest NextFetch(ReplicaKey self) => _snapshot is { } snapshot
        ? new FetchSnapshotRequest(leader.Epoch, self, snapshot.Id, snapshot.Position)
        : new FetchRequest(leader.Epoch, ReplicaKey.Nobody, Position, log.HighWatermark, MaxWait: 0) { MaxBytes = 1 };

    /// <summary>Returns whether the leader has passed.</summary>
    /// <exception cref="ConflictingLogException">The leader has another history.</exception>
    public bool OnFetched(FetchResponse fetched)
    {
        Require(fetched.Match != HistoryMatch.Different);
        if (fetched.Snapshot is { } snapshot)
        {
            _snapshot = (snapshot, 0);
            return false;
        }

        if (_skipsLastRecord)
        {
            return PassWithoutProof(null);
        }

        if (fetched.Match == HistoryMatch.Inconclusive)
        {
            SkipLastRecord();
        }
        else if (fetched.Match == HistoryMatch.Unknown)
        {
            _divergence = fetched.DivergingEnd is { } end ? Math.Min(Last, Math.Min(end.Offset, log.CommonEnd(end))) : Last;
            Require(_divergence >= log.KnownCommit);
        }

        return fetched.Match == HistoryMatch.Same;
    }

    /// <inheritdoc cref="OnFetched(FetchResponse)"/>
    public bool OnFetched(FetchSnapshotResponse part)
    {
        Require(part.Match != HistoryMatch.Different);
        if (_snapshot is not var (id, _))
        {
            return false;
        }

        long next = part.Position + part.Bytes.Length;
        _snapshot = part.Match == HistoryMatch.Unknown && next < part.Size ? (id, next) : null;
        if (part.Match != HistoryMatch.Inconclusive)
        {
            return part.Match == HistoryMatch.Same;
        }

        if (_skipsLastRecord && id.Offset <= Last)
        {
            return PassWithoutProof(null);
        }

        if (!_skipsLastRecord && id.Epoch > Position.Epoch)
        {
            _lowestEpoch = id.Epoch;
            return false;
        }

        Require(id.Offset >= log.KnownCommit && id.Epoch >= log.EpochAt(log.KnownCommit - 1));
        return PassWithoutProof(id);
    }

    /// <summary>The last record cannot be compared. The beginning of the leader's log may still reveal another history.</summary>
    public void SkipLastRecord() => (_snapshot, _skipsLastRecord) = (null, true);

    /// <summary>A healthy cluster looks the same after a long absence, so the node must not stop.</summary>
    private bool PassWithoutProof(OffsetAndEpoch? snapshot)
    {
        effects.Add(new KeepLog(leader.LeaderId));
        RequiredSnapshot = snapshot;
        return true;
    }

    private void Require(bool mayBeSameHistory)
    {
        if (!mayBeSameHistory)
        {
            throw new ConflictingLogException(
                $"Controller {leader.LeaderId}, which leads epoch {leader.Epoch}, does not continue this node's committed metadata.");
        }
    }
}
