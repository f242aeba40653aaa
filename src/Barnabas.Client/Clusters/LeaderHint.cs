namespace Barnabas.Client.Clusters;

/// <summary>The current leader of a partition, as a broker reports it when it rejects a request for that partition (KIP-951). Immutable.</summary>
internal readonly record struct LeaderHint(TopicPartition Partition, int LeaderId, int LeaderEpoch);
