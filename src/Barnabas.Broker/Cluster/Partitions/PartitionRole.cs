namespace Barnabas.Broker.Partitions;

/// <summary>Whether this broker leads a partition or follows another one, and in which leader epoch. Immutable.</summary>
/// <param name="LeaderId">The broker that leads, or -1.</param>
/// <param name="LeaderEpoch">The epoch; -1 until the metadata has one.</param>
/// <param name="IsLeader">Whether that is this broker.</param>
internal sealed record PartitionRole(int LeaderId, int LeaderEpoch, bool IsLeader)
{
    /// <summary>Where the epoch begins in the leader's log.</summary>
    public long EpochStart { get; init; }

    /// <summary>Where the log ended when this broker began to lead the epoch. Any record below may have been acknowledged.</summary>
    public long InheritedEnd { get; init; }

    /// <summary>Whether this broker is elected, but first looks for uploaded records that it lacks. It serves nobody meanwhile.</summary>
    public bool AwaitsStore { get; init; }

    public static PartitionRole None { get; } = new(-1, -1, IsLeader: false);
}
