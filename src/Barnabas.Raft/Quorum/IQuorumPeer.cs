using Barnabas.Raft.Consensus;

namespace Barnabas.Raft.Quorum;

/// <summary>This node as the other nodes of the quorum see it: it handles their requests. Thread-safe.</summary>
internal interface IQuorumPeer
{
    /// <summary>
    /// Returns the response once everything that it promises is on disk. Set its <see cref="QuorumResponse.LeaderAddress"/>, so that nodes that do not know the
    /// voters find the leader. The bytes in the response must stay valid after this method returns.
    /// </summary>
    Task<QuorumResponse> AskAsync(QuorumRequest request);
}
