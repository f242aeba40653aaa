namespace Barnabas.Broker.Partitions;

/// <summary>
/// A follower's fetch at the end of the log. Every request of the follower's session repeats it without naming it, until the partition changes. Thread-safe.
/// </summary>
internal interface IStandingFetch
{
    /// <summary>When it was last repeated, or <see cref="Follower.Never"/>.</summary>
    long RepeatedAtMs { get; }

    /// <summary>Ends the repetition, so that the session's next request reports the follower's position to the leader again.</summary>
    void MakeDue();
}
