namespace Barnabas.Broker.Sharing;

/// <summary>The phases of a <see cref="SharePartitionLeader"/>.</summary>
internal enum LeaderPhase
{
    /// <summary>The stored state has not been requested yet.</summary>
    New,

    Loading,

    Serving,

    /// <summary>
    /// There was a time without sessions, so the group may have been reset or deleted. Deliveries, dead letters and
    /// the broker's own writes wait until the stored state has been read again.
    /// </summary>
    Verifying,

    /// <summary>The state is dropped, and the waiting requests fail with the next effects.</summary>
    Closing,

    Closed,
}
