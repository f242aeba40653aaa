namespace Barnabas.Raft.Consensus;

/// <summary>The quorum's timeouts in ms, with Kafka's defaults.</summary>
internal sealed record QuorumTimes
{
    /// <summary>controller.quorum.election.timeout.ms. A node waits between one and two times this long for an election to end.</summary>
    public int ElectionTimeout { get; init; } = 1000;

    /// <summary>controller.quorum.fetch.timeout.ms: how long a follower waits for a successful fetch.</summary>
    public int FetchTimeout { get; init; } = 2000;

    /// <summary>controller.quorum.election.backoff.max.ms: the longest backoff after a lost election.</summary>
    public int ElectionBackoffMax { get; init; } = 1000;

    /// <summary>controller.quorum.request.timeout.ms</summary>
    public int RequestTimeout { get; init; } = 2000;

    /// <summary>controller.quorum.retry.backoff.ms</summary>
    public int RetryBackoff { get; init; } = 20;

    /// <summary>How long the leader may hold a fetch that has no data to return.</summary>
    public int FetchMaxWait { get; init; } = 500;

    /// <summary>
    /// A follower gives up on its leader before <see cref="FetchTimeout"/> if every request has failed for this long, as when the leader's process has exited.
    /// Each voter waits this much longer than the one before it, so that they do not split the votes.
    /// </summary>
    public int FailingLeaderTimeout => FetchTimeout / 12;

    /// <summary>A leader resigns if it has not heard from a majority for this long.</summary>
    public int CheckQuorumTimeout => FetchTimeout * 3 / 2;
}
