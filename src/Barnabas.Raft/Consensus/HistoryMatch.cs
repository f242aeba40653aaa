namespace Barnabas.Raft.Consensus;

/// <summary>What a response to a <see cref="HistoryProbe"/> shows about the leader's history and the follower's.</summary>
internal enum HistoryMatch
{
    /// <summary>The response has nothing to compare.</summary>
    Unknown,
    Same,
    Different,

    /// <summary>The writer of a snapshot has recorded too little for a verdict.</summary>
    Inconclusive,
}
