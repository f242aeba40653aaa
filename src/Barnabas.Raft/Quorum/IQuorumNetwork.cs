using Barnabas.Raft.Consensus;

namespace Barnabas.Raft.Quorum;

/// <summary>The connections to the other quorum nodes. Thread-safe.</summary>
internal interface IQuorumNetwork
{
    /// <summary>Sends a request to a node at an address, which is null if it is unknown, and completes with the response.</summary>
    /// <exception cref="IOException">There is no connection, or it broke before the response.</exception>
    Task<QuorumResponse> SendAsync(int nodeId, NodeAddress? address, QuorumRequest request);
}
