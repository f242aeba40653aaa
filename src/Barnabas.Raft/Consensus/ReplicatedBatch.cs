using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>A batch in transit from the leader's log to a follower's. Immutable; the machine does not read the bytes.</summary>
internal sealed record ReplicatedBatch(long BaseOffset, int Count, int Epoch, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The voter change in the batch; null for nearly all batches.</summary>
    public VoterChange? Voters { get; init; }

    public long EndOffset => BaseOffset + Count;
}
