namespace Barnabas.Raft.Consensus;

/// <summary>
/// The other nodes have another history than the one that this node knows to be committed, because a majority has lost its
/// disks. The node must stop, since its log may be the last copy.
/// </summary>
internal sealed class ConflictingLogException(string message) : InvalidOperationException(message);
