using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// One epoch of this node as a follower: it copies the leader's log or, if that no longer has the records, its snapshot. Owned by
/// <see cref="QuorumMachine"/>, and dropped at the end of the epoch.
/// </summary>
internal sealed class Following(LeaderAndEpoch leader, LogOutline log, VoterHistory voters, ICollection<QuorumEffect> effects)
{
    /// <summary>The snapshot that is being fetched, and how much of it has arrived.</summary>
    private (OffsetAndEpoch Id, long Position)? _snapshot;

    /// <summary>Null once the leader has passed. Until then the log does not change.</summary>
    private HistoryProbe? _probe = NewProbe(leader, log);

    /// <summary>Null unless the leader lacks committed records. The log then never changes.</summary>
    private OriginProbe? _origin;

    /// <summary>Whether the log still has records that the leader may lack although they were committed.</summary>
    private bool _isUnproven;

    /// <summary>The offset from which the probe has found records that the leader lacks, until those are gone.</summary>
    private long _divergence = long.MaxValue;

    /// <summary>The time of the first failed request since the leader last responded.</summary>
    private long? _failingSince;

    /// <summary>Whether the leader has responded, and seems able to serve this node.</summary>
    public bool HasFetched { get; private set; }

    /// <summary>Whether this node has had everything that the leader had committed, at some time in this epoch.</summary>
    public bool HasCaughtUp { get; private set; }

    public bool IsProbing => (_probe is not null || _origin is not null) && _snapshot is null;

    /// <summary>The next request to the leader.</summary>
    public QuorumRequest NextFetch(ReplicaKey self, int maxWait) => _snapshot is { } snapshot
        ? new FetchSnapshotRequest(leader.Epoch, self, snapshot.Id, snapshot.Position)
        : _origin?.NextFetch() ?? _probe?.NextFetch() ?? new FetchRequest(leader.Epoch, self, log.End, log.HighWatermark, maxWait);

    /// <summary>The leader resigned, so this node is free to help a successor.</summary>
    public void Release() => HasFetched = false;

    /// <summary>A request did not reach the leader, so this node is free to help a successor. Returns how long requests have been failing.</summary>
    public long OnFailure(long now)
    {
        Release();

        // Another process may answer the next request.
        _origin = null;
        _probe ??= NewProbe(leader, log);
        return now - (_failingSince ??= now);
    }

    /// <summary>The leader refused the request. If it was for a snapshot, a fetch finds out which snapshot the leader has now.</summary>
    public void OnRefused(ErrorCode error)
    {
        _snapshot = null;
        if (_origin is not null)
        {
            _origin.OnRefused(error);
            Release();
        }
        else if (_probe is not null)
        {
            _probe.OnRefused(error);
            Release();
        }
        else if (_isUnproven || error is not (ErrorCode.CorruptMessage or ErrorCode.UnknownServerError))
        {
            // If the leader's log is damaged, a new probe would succeed, and so keep this node from looking for a better leader.
            _probe = NewProbe(leader, log);
        }
    }

    /// <exception cref="ConflictingLogException">The leader lacks committed records.</exception>
    public void OnFetched(FetchResponse fetched)
    {
        (HasFetched, _failingSince) = (true, null);
        if (_origin is not null)
        {
            _origin.OnResponse(fetched);
        }
        else if (_probe is not null)
        {
            OnProbed(_probe, _probe.OnFetched(fetched));
        }
        else if (ShowsConflict(fetched))
        {
            _origin = new OriginProbe(leader, log);
        }
        else if (fetched.DivergingEnd is { } end)
        {
            Truncate(log.CommonEnd(end));
        }
        else if (fetched.Snapshot is { } snapshot)
        {
            _snapshot = (snapshot, 0);
        }
        else
        {
            _divergence = long.MaxValue;
            _isUnproven = false;
            if (fetched.Batches.Count > 0)
            {
                effects.Add(new AppendFetched(fetched.Batches));
                // The next fetch tells the leader that these batches are on disk.
                effects.Add(new FlushLog());
                foreach (ReplicatedBatch batch in fetched.Batches)
                {
                    log.Append(batch.Epoch, batch.Count);
                    if (batch.Voters is { } change)
                    {
                        voters.Append(batch.BaseOffset, change);
                    }
                }
            }

            Commit(Math.Min(fetched.HighWatermark, log.EndOffset));
            HasCaughtUp |= fetched.HighWatermark > 0 && log.EndOffset >= fetched.HighWatermark && log.End.Epoch == leader.Epoch;
        }
    }

    /// <inheritdoc cref="OnFetched(FetchResponse)"/>
    public void OnFetched(FetchSnapshotResponse part)
    {
        (HasFetched, _failingSince) = (true, null);
        if (_origin is not null)
        {
            _origin.OnResponse(part);
            return;
        }

        if (IsProbing)
        {
            OnProbed(_probe!, _probe!.OnFetched(part));
            return;
        }

        if (_snapshot is not { } snapshot || part.Position != snapshot.Position)
        {
            return;
        }

        effects.Add(new WriteSnapshotPart(snapshot.Id, part.Position, part.Bytes));
        long position = part.Position + part.Bytes.Length;
        _snapshot = (snapshot.Id, position);
        if (position >= part.Size)
        {
            _snapshot = null;
            effects.Add(new InstallSnapshot(snapshot.Id) { IsUnproven = _isUnproven });
            _isUnproven = false;
            _divergence = long.MaxValue;
            log.RestartAfter(snapshot.Id);
            Commit(snapshot.Id.Offset);
        }
    }

    private static HistoryProbe? NewProbe(LeaderAndEpoch leader, LogOutline log) => log.KnownCommit > 0 ? new(leader, log) : null;

    private void OnProbed(HistoryProbe probe, bool hasPassed)
    {
        HasFetched = hasPassed || !probe.WasRefused;
        if (probe.HasConflict)
        {
            _origin = new OriginProbe(leader, log);
            _probe = null;
        }
        else if (hasPassed)
        {
            if (probe.NeedsCopy)
            {
                effects.Add(new CopyLog());
            }

            _snapshot = probe.RequiredSnapshot is { } required ? (required, 0) : null;
            _isUnproven = !probe.IsProven;
            _divergence = probe.Divergence;
            _probe = null;
        }
    }

    private void Truncate(long endOffset)
    {
        effects.Add(new TruncateLog(endOffset));
        log.Truncate(endOffset);
        voters.Truncate(endOffset);
    }

    private bool ShowsConflict(FetchResponse fetched) => fetched switch
    {
        // The common end never lies below the start of this log, so it can hide a conflict within the snapshot.
        { DivergingEnd: { } end } => Math.Min(end.Offset, log.CommonEnd(end)) < log.KnownCommit,
        { Snapshot: { } snapshot } => snapshot.Offset < log.KnownCommit,

        // The leader compares only the last epoch and offset. Those agree by chance if another history has repeated the epoch.
        _ => log.EndOffset > _divergence,
    };

    private void Commit(long highWatermark)
    {
        if (log.TryCommit(highWatermark))
        {
            effects.Add(new Commit(highWatermark));
        }
    }
}
