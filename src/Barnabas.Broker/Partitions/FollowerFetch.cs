namespace Barnabas.Broker.Partitions;

/// <summary>What a fetch tells the leader about the follower that sent it: which broker, in which registration, and what it has.</summary>
internal readonly record struct FollowerFetch(int BrokerId, long BrokerEpoch, long Offset, long LogStart);
