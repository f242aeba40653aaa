using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// Something that <see cref="QuorumMachine"/> wants done. Effects must be carried out in order, each completely before the next and all of them before the
/// machine's next input: a node may promise something only after it is on disk.
/// </summary>
internal abstract record QuorumEffect;

/// <summary>Writes and syncs the election state. The format depends on whether the voter set is dynamic or static.</summary>
internal sealed record SaveElection(QuorumState State, bool IsDynamic) : QuorumEffect;

/// <summary>Writes and syncs how far this node has come as a replacement.</summary>
internal sealed record SaveReplacement(Replacement Stage) : QuorumEffect;

/// <summary>Writes and syncs what this node has to know even without its log.</summary>
internal sealed record SaveMembership(Membership Membership) : QuorumEffect;

/// <summary>Appends the control batch that starts the epoch of this node as leader, with the voters if the log does not name them correctly yet.</summary>
internal sealed record AppendLeaderChange(long Offset, int Epoch, IReadOnlyList<int> GrantingVoters, VoterChange? Voters) : QuorumEffect
{
    public int Count => 1 + (Voters is null ? 0 : AppendVoters.CountOf(Voters));
}

/// <summary>Appends a control batch that changes the voters.</summary>
internal sealed record AppendVoters(long Offset, int Epoch, VoterChange Change) : QuorumEffect
{
    public int Count => CountOf(Change);

    /// <summary>How many records the change needs.</summary>
    public static int CountOf(VoterChange change) => (change.KRaftVersion is null ? 0 : 1) + (change.Voters is null ? 0 : 1);
}

/// <summary>Appends batches exactly as the leader sent them.</summary>
internal sealed record AppendFetched(IReadOnlyList<ReplicatedBatch> Batches) : QuorumEffect;

/// <summary>Truncates the log to an offset.</summary>
internal sealed record TruncateLog(long EndOffset) : QuorumEffect;

/// <summary>Keeps a copy of the log, because nothing proves that the leader continues the log.</summary>
internal sealed record CopyLog : QuorumEffect;

/// <summary>Syncs the log.</summary>
internal sealed record FlushLog : QuorumEffect;

/// <summary>Writes a part of a snapshot that is being fetched.</summary>
internal sealed record WriteSnapshotPart(OffsetAndEpoch Snapshot, long Position, ReadOnlyMemory<byte> Bytes) : QuorumEffect;

/// <summary>Syncs the fetched snapshot and replaces the whole log with it. The snapshot's voters replace those in <see cref="QuorumMachine.Voters"/>.</summary>
internal sealed record InstallSnapshot(OffsetAndEpoch Snapshot) : QuorumEffect
{
    /// <summary>Whether the log has to be kept, because nothing proves that the snapshot continues the log.</summary>
    public bool IsUnproven { get; init; }
}

/// <summary>Sends a request. The response has to come back with the same id.</summary>
internal sealed record SendRequest(int NodeId, long RequestId, QuorumRequest Request) : QuorumEffect;

/// <summary>Responds to the request that was received with this token.</summary>
internal sealed record Answer(object Token, QuorumResponse Response) : QuorumEffect;

/// <summary>Responds to a fetch with the batches starting at <paramref name="Offset"/>.</summary>
internal sealed record AnswerWithBatches(object Token, FetchResponse Response, long Offset) : QuorumEffect;

/// <summary>Responds with a part of a snapshot, or SNAPSHOT_NOT_FOUND if it was deleted in the meantime.</summary>
internal sealed record AnswerWithSnapshot(object Token, LeaderAndEpoch Leader, OffsetAndEpoch Snapshot, long Position) : QuorumEffect;

/// <summary>Every record below the offset is committed.</summary>
internal sealed record Commit(long HighWatermark) : QuorumEffect;

/// <summary>There is a new epoch, or its leader became known.</summary>
internal sealed record ChangeLeader(LeaderAndEpoch Leader) : QuorumEffect;
