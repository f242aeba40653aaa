namespace Barnabas.Network.Brokers;

/// <summary>Makes a broker confirm, on each new connection, that it is the one that the owner's metadata has at this address (KIP-1242). Immutable.</summary>
/// <param name="ClusterId">Returns the cluster that the owner knows; null if it knows none.</param>
/// <param name="OnMismatch">Called if the address leads to another broker or cluster, before the connection fails.</param>
internal sealed record ClusterCheck(Func<string?> ClusterId, Action OnMismatch);
