namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// Asks what a replica of a leaderless partition holds. The answer stays true until one of the epochs changes: the log
/// gets no records without a leader, and loses none without a restart.
/// </summary>
internal readonly record struct LogQuestion(Guid TopicId, int Partition, int LeaderEpoch, int BrokerId, long BrokerEpoch);
