using Barnabas.Raft.Consensus;

namespace Barnabas.Raft.Voters;

/// <summary>A controller listener's name and advertised address.</summary>
internal sealed record VoterEndpoint(string Listener, NodeAddress Address);
