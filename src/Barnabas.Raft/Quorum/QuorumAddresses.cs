using Barnabas.Raft.Consensus;
using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Quorum;

/// <summary>The addresses of the quorum's nodes. Changed by the quorum's loop; reading is thread-safe.</summary>
/// <param name="self">This node.</param>
/// <param name="configured">The addresses in the configuration.</param>
/// <param name="listenerNames">The controller listener names; this node connects to the first.</param>
internal sealed class QuorumAddresses(Voter self, IReadOnlyDictionary<int, NodeAddress> configured, IReadOnlyList<string> listenerNames)
{
    private volatile VoterHistory? _voters;
    private volatile Learned? _leader;

    /// <summary>From now on, voters' addresses come from the log.</summary>
    public void Follow(VoterHistory voters) => _voters = voters;

    /// <summary>
    /// Records the leader's address as reported by another node. It is newer than the configuration, and also reaches nodes that have not read the log yet.
    /// </summary>
    public void Learn(int leaderId, NodeAddress? address)
    {
        if (leaderId >= 0 && leaderId != self.Id && address is { } known && _leader != new Learned(leaderId, known))
        {
            _leader = new Learned(leaderId, known);
        }
    }

    /// <summary>
    /// Like <see cref="Learn"/>, but a response has the address of the listener that its sender prefers. While a cluster moves from one listener to another,
    /// that may be the wrong one for this node, and have another security protocol.
    /// </summary>
    public void LearnFromResponse(int leaderId, NodeAddress? address)
    {
        bool mayBeOfOtherListener = listenerNames.Count > 1 && (_voters?.Current.Voters.Find(leaderId) is { Endpoints.Count: > 0 } leader
            ? leader.Endpoints.Any(endpoint => endpoint.Address == address && endpoint.Listener != listenerNames[0])
            : configured.ContainsKey(leaderId));
        if (!mayBeOfOtherListener)
        {
            Learn(leaderId, address);
        }
    }

    public NodeAddress? Find(int id) =>
        id == self.Id && self.Endpoints is [var own, ..] ? own.Address
        : _leader is { } leader && leader.Id == id ? leader.Address
        : AddressOf(_voters?.Current.Voters.Find(id)) ?? (configured.TryGetValue(id, out NodeAddress? address) ? address : null);

    /// <summary>The address that belongs to the listener which the quorum uses, the first of this node's own.</summary>
    public NodeAddress? AddressOf(Voter? voter)
    {
        // A broker has no controller listener of its own, and may use a different name for it than the controllers do.
        string? listener = self.Endpoints is [var own, ..] ? own.Listener
            : listenerNames is [var first, ..] && voter?.Endpoints.Any(endpoint => endpoint.Listener == first) == true ? first
            : null;
        foreach (VoterEndpoint endpoint in voter?.Endpoints ?? [])
        {
            if (listener is null || endpoint.Listener == listener)
            {
                return endpoint.Address;
            }
        }

        return null;
    }

    private sealed record Learned(int Id, NodeAddress Address);
}
