using System.Collections.Concurrent;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Tests.Support;

/// <summary>Connects the nodes of a quorum within the process, as long as a test lets it. Thread-safe.</summary>
internal sealed class PeerNetwork
{
    private readonly ConcurrentDictionary<int, IQuorumPeer> _peers = new();
    private readonly ConcurrentDictionary<int, bool> _isolated = new();

    public int MaxFetchBytes { get; init; } = 1 << 20;

    public void Join(int node, IQuorumPeer peer) => _peers[node] = peer;

    public void Leave(int node) => _peers.TryRemove(node, out _);

    /// <summary>Cuts all connections of a node, or restores them.</summary>
    public void Isolate(int node, bool isIsolated) => _isolated[node] = isIsolated;

    public IQuorumNetwork From(int node) => new Sender(this, node);

    private sealed class Sender(PeerNetwork network, int self) : IQuorumNetwork
    {
        public async Task<QuorumResponse> SendAsync(int nodeId, NodeAddress? address, QuorumRequest request)
        {
            if (IsCut(nodeId) || !network._peers.TryGetValue(nodeId, out IQuorumPeer? peer))
            {
                throw new IOException($"No connection from node {self} to node {nodeId}.");
            }

            QuorumResponse response = await peer.AskAsync(request);
            return IsCut(nodeId) ? throw new IOException($"The connection from node {self} to node {nodeId} broke.") : response;
        }

        private bool IsCut(int other) => network._isolated.GetValueOrDefault(self) || network._isolated.GetValueOrDefault(other);
    }
}
