namespace Barnabas.Coordination.Transactions;

/// <summary>What the transaction coordinators take from the configuration and the features of the cluster. Immutable.</summary>
internal sealed record TransactionSettings
{
    /// <summary>The cluster's transaction.version, by which the coordinator ends transactions on its own account.</summary>
    public short Version { get; init; }

    /// <summary>Interval between checks for transactions that have timed out (<c>transaction.abort.timed.out.transaction.cleanup.interval.ms</c>).</summary>
    public int TimeoutCheckMs { get; init; } = 10_000;

    /// <summary>How long an unused transactional id is remembered (<c>transactional.id.expiration.ms</c>).</summary>
    public int ExpirationMs { get; init; } = 604_800_000;

    /// <summary>Interval between checks for unused ids (<c>transaction.remove.expired.transaction.cleanup.interval.ms</c>).</summary>
    public int ExpirationCheckMs { get; init; } = 3_600_000;

    /// <summary>How long a transaction waits for the markers of the one before (<c>add.partitions.to.txn.retry.backoff.max.ms</c>).</summary>
    public int MarkerWaitMs { get; init; } = 100;
}
