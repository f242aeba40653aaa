using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Transactions;

/// <summary>Options for listing transactions. Null or an empty set does not filter. Immutable.</summary>
public sealed record ListTransactionsOptions : CallOptions
{
    /// <summary>Lists only transactions in these states.</summary>
    public ImmutableHashSet<TransactionState> States { get; init; } = [];

    /// <summary>Lists only the transactions of these producers.</summary>
    public ImmutableHashSet<long> ProducerIds { get; init; } = [];

    /// <summary>Lists only transactions that began longer ago than this. Needs Kafka 3.8 (KIP-994).</summary>
    public TimeSpan? OlderThan { get; init; }

    /// <summary>A regular expression that the whole transactional id must match. Needs Kafka 4.1 (KIP-1152).</summary>
    public string? TransactionalIdPattern { get; init; }
}
