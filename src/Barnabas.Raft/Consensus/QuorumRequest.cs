using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>A request between two nodes of the quorum. Immutable, like everything derived from it.</summary>
/// <param name="Epoch">The epoch that the sender is in or, for a vote, that it wants to lead.</param>
internal abstract record QuorumRequest(int Epoch)
{
    /// <summary>The default number of record or snapshot bytes that Kafka's controllers request at a time.</summary>
    protected const int DefaultMaxBytes = 1024 * 1024;
}

/// <summary>Asks for a vote. A pre-vote asks whether a vote would be granted, and is not binding (KIP-996).</summary>
internal sealed record VoteRequest(int Epoch, ReplicaKey Candidate, ReplicaKey Voter, OffsetAndEpoch LogEnd, bool IsPreVote) : QuorumRequest(Epoch);

/// <summary>Announces a new leader to a voter that is not fetching from it yet.</summary>
internal sealed record BeginEpochRequest(int Epoch, int LeaderId, ReplicaKey Voter) : QuorumRequest(Epoch)
{
    /// <summary>The address of the leader, if a received request names it. Not needed for sending.</summary>
    public NodeAddress? LeaderAddress { get; init; }
}

/// <summary>Announces that the leader resigns. The successors are in order of preference, the most complete log first.</summary>
internal sealed record EndEpochRequest(int Epoch, int LeaderId, IReadOnlyList<ReplicaKey> Successors) : QuorumRequest(Epoch);

/// <summary>Requests the records after the end of the sender's log. Everything before <paramref name="LogEnd"/> is on the sender's disk.</summary>
internal sealed record FetchRequest(int Epoch, ReplicaKey Replica, OffsetAndEpoch LogEnd, long HighWatermark, int MaxWait) : QuorumRequest(Epoch)
{
    /// <summary>Whether this is the request of a <see cref="HistoryProbe"/> or an <see cref="OriginProbe"/>, for the batch that contains the offset.</summary>
    public bool IsProbe => Replica == ReplicaKey.Nobody;

    /// <summary>The size limit of the batches in the response; the first one may be larger.</summary>
    public int MaxBytes { get; init; } = DefaultMaxBytes;
}

/// <summary>Asks for a part of a snapshot.</summary>
internal sealed record FetchSnapshotRequest(int Epoch, ReplicaKey Replica, OffsetAndEpoch Snapshot, long Position) : QuorumRequest(Epoch)
{
    /// <summary>The size limit of the part in the response.</summary>
    public int MaxBytes { get; init; } = DefaultMaxBytes;
}
