namespace Barnabas.Raft.Consensus;

/// <summary>What a response to a <see cref="HistoryProbe"/> shows about the leader's history and the follower's.</summary>
internal enum HistoryMatch
{
    Unknown,
    Same,
    Different,

    /// <summary>A whole snapshot has nothing in common with the follower's log.</summary>
    Unrelated,

    /// <summary>Like <see cref="Unrelated"/>, but the follower has nothing to lose.</summary>
    Replaceable,
}
