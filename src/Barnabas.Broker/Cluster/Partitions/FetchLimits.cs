namespace Barnabas.Broker.Partitions;

/// <summary>
/// The limits of one fetch: the largest and the smallest size of the response, the isolation level, whether the first batch is sent even if it is larger than
/// the limits (so that a consumer cannot get stuck), and the replica id (-1 for a consumer, -2 for a debugging consumer, which reads to the end of the log).
/// Immutable.
/// </summary>
internal readonly record struct FetchLimits(int MaxBytes, int MinBytes, IsolationLevel Isolation, bool AtLeastOneBatch, int ReplicaId)
{
    /// <summary>The follower's broker epoch; -1 if the request has none.</summary>
    internal long ReplicaEpoch { get; init; } = -1;

    /// <summary>The consumer's rack; empty if the request has none.</summary>
    internal string? Rack { get; init; }

    /// <summary>Whether the consumer supports reading from a follower (KIP-392).</summary>
    internal bool MayReadFollowers { get; init; }

    /// <summary>Whether the fetcher copies the records, and gets their <see cref="FetchPartitionResult.Arrival"/>.</summary>
    internal bool WantsArrivals { get; init; }

    /// <inheritdoc cref="ReadBounds.MemoryOwner"/>
    internal string? MemoryOwner { get; init; }

    /// <inheritdoc cref="ReadBounds.AwaitsOtherLoad"/>
    internal bool AwaitsOtherLoad { get; init; }

    /// <summary>Determines which partitions the fetcher may not read; null if it may read all.</summary>
    internal FetchRights? Rights { get; init; }
}
