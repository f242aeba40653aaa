namespace Barnabas.Raft.Consensus;

/// <summary>What a node does in the current epoch.</summary>
internal enum QuorumRole
{
    /// <summary>Knows no leader. A voter waits for one, and then runs for election.</summary>
    Unattached,

    /// <summary>Asks whether it would be elected, before it disturbs a leader with a new epoch.</summary>
    Prospective,

    /// <summary>Has voted for itself, and is requesting the other votes.</summary>
    Candidate,

    Leader,

    /// <summary>Fetches from the leader.</summary>
    Follower,

    /// <summary>Was the leader of this epoch, and waits for the next.</summary>
    Resigned,
}
