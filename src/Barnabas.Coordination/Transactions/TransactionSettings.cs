namespace Barnabas.Coordination.Transactions;

/// <summary>The settings of the transaction coordinators, from the configuration and the cluster's features. Immutable.</summary>
internal sealed record TransactionSettings
{
    /// <summary>The cluster's transaction.version, which applies when the coordinator itself ends a transaction.</summary>
    public short Version { get; init; }

    /// <summary>Interval between checks for transactions that have timed out (<c>transaction.abort.timed.out.transaction.cleanup.interval.ms</c>).</summary>
    public int TimeoutCheckMs { get; init; } = 10_000;

    /// <summary>How long an unused transactional id is remembered (<c>transactional.id.expiration.ms</c>).</summary>
    public int ExpirationMs { get; init; } = 604_800_000;

    /// <summary>Interval between checks for unused ids (<c>transaction.remove.expired.transaction.cleanup.interval.ms</c>).</summary>
    public int ExpirationCheckMs { get; init; } = 3_600_000;

    /// <summary>How long a transaction waits for the markers of the previous one (<c>add.partitions.to.txn.retry.backoff.max.ms</c>).</summary>
    public int MarkerWaitMs { get; init; } = 100;
}
