namespace Barnabas.Broker.Partitions;

/// <summary>What a fetch tells the leader about the follower that sent it: its broker id, its broker epoch and its position in the log.</summary>
internal readonly record struct FollowerFetch(int BrokerId, long BrokerEpoch, long Offset, long LogStart)
{
    /// <summary>Null if the follower has stored everything below <see cref="Offset"/>.</summary>
    public StoredEnd? Stored { get; init; }

    /// <summary>Tells when later requests of the follower's session have repeated this fetch.</summary>
    public IStandingFetch? Standing { get; init; }

    /// <summary>Whether the follower lets the leader hold records back until there are <c>replica.fetch.min.bytes</c> of them.</summary>
    public bool WaitsForMore { get; init; }

    /// <summary>The size of the records in the response.</summary>
    public int SentBytes { get; init; }
}
