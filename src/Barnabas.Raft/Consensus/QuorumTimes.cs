namespace Barnabas.Raft.Consensus;

/// <summary>The time limits of the quorum in ms, with Kafka's defaults.</summary>
internal sealed record QuorumTimes
{
    /// <summary>controller.quorum.election.timeout.ms. A node waits this long, and up to as long again, for an election to end.</summary>
    public int ElectionTimeout { get; init; } = 1000;

    /// <summary>controller.quorum.fetch.timeout.ms: how long a follower does without its leader.</summary>
    public int FetchTimeout { get; init; } = 2000;

    /// <summary>controller.quorum.election.backoff.max.ms: the longest pause after a lost election.</summary>
    public int ElectionBackoffMax { get; init; } = 1000;

    /// <summary>controller.quorum.request.timeout.ms</summary>
    public int RequestTimeout { get; init; } = 2000;

    /// <summary>controller.quorum.retry.backoff.ms</summary>
    public int RetryBackoff { get; init; } = 20;

    /// <summary>How long the leader may keep a fetch that has nothing to bring.</summary>
    public int FetchMaxWait { get; init; } = 500;

    /// <summary>
    /// A follower gives its leader up before <see cref="FetchTimeout"/> if every request has failed for this long, as when the leader's process has ended. Each
    /// voter waits this much longer than the one before it, so that they do not split the votes.
    /// </summary>
    public int FailingLeaderTimeout => FetchTimeout / 12;

    /// <summary>A leader resigns if it has not heard from a majority for this long.</summary>
    public int CheckQuorumTimeout => FetchTimeout * 3 / 2;
}
