namespace Barnabas.Client.Administration.Groups;

/// <summary>A share group's progress in one partition. Immutable.</summary>
/// <param name="StartOffset">Every record below this offset is settled. Later records may be settled too.</param>
/// <param name="LeaderEpoch">The partition's leader epoch, or null if it is unknown.</param>
/// <param name="Lag">The number of records that are not settled, or null if it is unknown.</param>
public sealed record SharePartitionOffset(long StartOffset, int? LeaderEpoch, long? Lag);
