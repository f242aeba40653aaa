namespace Barnabas.Broker.Partitions;

/// <summary>A follower's report that a flush has ended, apart from its fetches. It may arrive early, late, twice or never.</summary>
internal readonly record struct FollowerConfirmation(int BrokerId, long BrokerEpoch, int LeaderEpoch, StoredEnd Stored);
