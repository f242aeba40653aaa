using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// Looks for proof that a leader continues this node's committed records, because a cluster that was founded again repeats the
/// epochs and offsets. It asks for the last record that both logs can have. If retention has deleted that record from either
/// log, it reads the leader's snapshot, and then the leader's log up to that record. It uses only Kafka's own requests, so it
/// works with any leader. Owned by <see cref="Following"/>.
/// </summary>
internal sealed class HistoryProbe(LeaderAndEpoch leader, LogOutline log)
{
    /// <summary>The leader lacks this node's records from here on.</summary>
    private long _divergence = long.MaxValue;
    private (OffsetAndEpoch Id, long Position)? _snapshot;

    /// <summary>How far the leader's log has been read; null while only the last record is asked for.</summary>
    private OffsetAndEpoch? _read;

    /// <summary>Set if the leader has passed without proof. The node must then install this snapshot before it appends.</summary>
    public OffsetAndEpoch? RequiredSnapshot { get; private set; }

    private long Last => Math.Min(_divergence, log.EndOffset) - 1;

    public QuorumRequest NextFetch(ReplicaKey self) => (_snapshot, _read) switch
    {
        ({ } snapshot, _) => new FetchSnapshotRequest(leader.Epoch, self, snapshot.Id, snapshot.Position),
        (_, { } read) => FetchFrom(read),
        _ => FetchFrom(new OffsetAndEpoch(Last, log.EpochAt(Last))) with { MaxBytes = 1 },
    };

    /// <summary>Returns whether the leader has passed.</summary>
    /// <exception cref="ConflictingLogException">The leader has another history.</exception>
    public bool OnFetched(FetchResponse fetched)
    {
        Require(fetched.Match != HistoryMatch.Different);
        if (fetched.Match == HistoryMatch.Same)
        {
            return true;
        }

        if (fetched.Snapshot is { } snapshot)
        {
            _snapshot = (snapshot, 0);
        }
        else if (_read is not null)
        {
            Require(fetched.Batches is [.., var last] && last.EndOffset <= Last);
            _read = new OffsetAndEpoch(fetched.Batches[^1].EndOffset, fetched.Batches[^1].Epoch);
        }
        else if (fetched.Batches.Count > 0 && Last < log.Start.Offset)
        {
            SkipLastRecord();
        }
        else
        {
            _divergence = fetched.DivergingEnd is { } end ? Math.Min(Last, Math.Min(end.Offset, log.CommonEnd(end))) : Last;
            Require(_divergence >= log.KnownCommit);
        }

        return false;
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
        if (part.Match is HistoryMatch.Unknown or HistoryMatch.Same)
        {
            return part.Match == HistoryMatch.Same;
        }

        if (id.Offset <= Last && id.Epoch <= log.EpochAt(Last))
        {
            _read = id;
            return false;
        }

        var lastInLaterEpoch = new OffsetAndEpoch(Last, id.Epoch);
        if (part.Match == HistoryMatch.Unrelated && id.Epoch > log.EpochAt(Last) && _read != lastInLaterEpoch)
        {
            // Apache Kafka offers its snapshot for any earlier epoch, even if it still has the record.
            _read = lastInLaterEpoch;
            return false;
        }

        Require(part.Match == HistoryMatch.Replaceable && id.Offset >= log.KnownCommit && id.Epoch >= log.EpochAt(log.KnownCommit - 1));
        RequiredSnapshot = id;
        return true;
    }

    /// <summary>The last record cannot be compared, so the proof has to come from the leader's beginning.</summary>
    public void SkipLastRecord() => (_snapshot, _read) = (null, new OffsetAndEpoch(0, 0));

    private FetchRequest FetchFrom(OffsetAndEpoch position) => new(leader.Epoch, ReplicaKey.Nobody, position, log.HighWatermark, MaxWait: 0);

    private void Require(bool mayBeSameHistory)
    {
        if (!mayBeSameHistory)
        {
            throw new ConflictingLogException(
                $"Controller {leader.LeaderId}, which leads epoch {leader.Epoch}, does not continue this node's committed metadata.");
        }
    }
}
