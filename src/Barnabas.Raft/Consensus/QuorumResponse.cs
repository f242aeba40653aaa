using Barnabas.Protocol.Errors;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// The response to a <see cref="QuorumRequest"/>, with the leader and epoch that the sender knows. Immutable, like everything derived from it.
/// </summary>
internal record QuorumResponse(ErrorCode Error, LeaderAndEpoch Leader)
{
    /// <summary>The leader's address, if known. The machine neither sets nor reads it.</summary>
    public NodeAddress? LeaderAddress { get; init; }

    /// <summary>The receiver sets this for a <see cref="HistoryProbe"/>, because the machine reads no records.</summary>
    public HistoryMatch Match { get; init; }

    /// <summary>Whether the response proves that both logs have a record in common. The receiver sets this with <see cref="Match"/>.</summary>
    public bool SharesHistory { get; init; }

    /// <summary>A response that says nothing about leader and epoch, because the request was not understood or never arrived.</summary>
    public static QuorumResponse Failed(ErrorCode error) => new(error, new LeaderAndEpoch(-1, -1));
}

/// <summary>Says whether the vote was granted.</summary>
internal sealed record VoteResponse(ErrorCode Error, LeaderAndEpoch Leader, bool IsGranted) : QuorumResponse(Error, Leader);

/// <summary>
/// Carries batches, or the reason that there are none: <see cref="DivergingEnd"/> is where the follower's log diverges from the leader's, and
/// <see cref="Snapshot"/> replaces records that the leader no longer has.
/// </summary>
internal sealed record FetchResponse(ErrorCode Error, LeaderAndEpoch Leader, long HighWatermark) : QuorumResponse(Error, Leader)
{
    public OffsetAndEpoch? DivergingEnd { get; init; }

    public OffsetAndEpoch? Snapshot { get; init; }

    public IReadOnlyList<ReplicatedBatch> Batches { get; init; } = [];
}

/// <summary>Carries part of a snapshot whose total size is <paramref name="Size"/> bytes.</summary>
internal sealed record FetchSnapshotResponse(ErrorCode Error, LeaderAndEpoch Leader, long Size, long Position, ReadOnlyMemory<byte> Bytes)
    : QuorumResponse(Error, Leader);
