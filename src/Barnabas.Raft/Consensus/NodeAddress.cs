namespace Barnabas.Raft.Consensus;

/// <summary>The address at which the other quorum nodes reach a node.</summary>
internal sealed record NodeAddress(string Host, int Port);
