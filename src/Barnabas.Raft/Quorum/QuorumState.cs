namespace Barnabas.Raft.Quorum;

/// <summary>What a node must remember about elections: the leader of the current epoch, and whom it voted for. Immutable.</summary>
/// <remarks><c>LeaderId</c> and <c>VotedId</c> are -1 if unknown. <c>Voters</c> are written only in format 0, in which they are configured.</remarks>
internal sealed record QuorumState(int LeaderId, int LeaderEpoch, int VotedId, Guid VotedDirectoryId, IReadOnlyList<int> Voters);
