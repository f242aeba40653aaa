namespace Barnabas.Raft.Consensus;

/// <summary>
/// The quorum was <see cref="QuorumRecovery">recovered</see> without this node's log. The node must stop: it may have applied
/// records that are lost, and with the new epoch it could help to elect a leader that lacks the recovery.
/// </summary>
internal sealed class OutdatedLogException(int known, int reported)
    : Exception($"The metadata quorum was recovered without this node, from epoch {known} to {reported}.");
