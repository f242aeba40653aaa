namespace Barnabas.Broker.Partitions;

/// <summary>Identifies a partition in a fetch session: by topic id from Fetch v13 on, and by topic name before. The other one is empty. Immutable.</summary>
internal readonly record struct FetchKey(string? Topic, Guid TopicId, int Partition)
{
    public static FetchKey ByName(string topic, int partition) => new(topic, Guid.Empty, partition);

    public static FetchKey ById(Guid topicId, int partition) => new(null, topicId, partition);
}
