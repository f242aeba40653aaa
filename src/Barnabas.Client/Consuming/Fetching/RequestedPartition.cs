namespace Barnabas.Client.Consuming.Fetching;

/// <summary>One partition in a fetch request. Immutable.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="TopicId">Empty if the cluster has no topic ids.</param>
/// <param name="Offset">The first offset to fetch.</param>
/// <param name="LastFetchedEpoch">Leader epoch of the record before <paramref name="Offset"/>; -1 if unknown.</param>
/// <param name="LeaderEpoch">The current leader epoch in the metadata; -1 if unknown.</param>
/// <param name="MaxBytes">At most max.partition.fetch.bytes.</param>
/// <param name="Version">Version of the partition's state when the request was made.</param>
internal readonly record struct RequestedPartition(TopicPartition Partition, Guid TopicId, long Offset, int LastFetchedEpoch, int LeaderEpoch, int MaxBytes, int Version)
{
    /// <summary>Whether both request the same data, so that a fetch session need not repeat the partition.</summary>
    public bool IsSameRequest(RequestedPartition other) => this == other with { Version = Version };
}
