using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>One fetch request to one broker. Immutable.</summary>
/// <param name="Node">Id of the broker.</param>
/// <param name="Named">The partitions that the request names; the broker's session knows the others.</param>
/// <param name="Forgotten">The partitions that the broker has to drop from the session.</param>
/// <param name="HasTopicIds">Whether all partitions of the session have a topic id.</param>
/// <param name="SessionId">0 if there is no session yet.</param>
/// <param name="SessionEpoch">0 for the first request.</param>
internal sealed record PlannedFetch(
    int Node,
    IReadOnlyList<RequestedPartition> Named,
    IReadOnlyList<RequestedPartition> Forgotten,
    bool HasTopicIds,
    int SessionId,
    int SessionEpoch)
{
    /// <summary>First version in which a request has the leader epoch of the last fetched record, by which the broker notices a diverging log.</summary>
    private const short FirstVersionWithLastEpoch = 12;

    public FetchRequest Request(ConsumerOptions options, short version) => new()
    {
        MaxWaitMs = options.FetchMaxWaitMs,
        MinBytes = options.FetchMinBytes,
        MaxBytes = options.FetchMaxBytes,
        IsolationLevel = (sbyte)options.IsolationLevel,
        SessionId = SessionId,
        SessionEpoch = SessionEpoch,
        RackId = options.ClientRack,
        Topics = [.. Named.GroupBy(static p => (p.Partition.Topic, p.TopicId)).Select(topic => Topic(topic, version))],
        ForgottenTopicsData = [.. Forgotten.GroupBy(static p => (p.Partition.Topic, p.TopicId)).Select(static topic => new FetchRequest.ForgottenTopic
        {
            Topic = topic.Key.Topic,
            TopicId = topic.Key.TopicId,
            Partitions = [.. topic.Select(static p => p.Partition.Partition)],
        })],
    };

    private static FetchRequest.FetchTopic Topic(IGrouping<(string Topic, Guid TopicId), RequestedPartition> topic, short version) => new()
    {
        Topic = topic.Key.Topic,
        TopicId = topic.Key.TopicId,
        Partitions = [.. topic.Select(asked => new FetchRequest.FetchPartition
        {
            Partition = asked.Partition.Partition,
            CurrentLeaderEpoch = asked.LeaderEpoch,
            FetchOffset = asked.Offset,
            LastFetchedEpoch = version >= FirstVersionWithLastEpoch ? asked.LastFetchedEpoch : -1,
            PartitionMaxBytes = asked.MaxBytes,
        })],
    };
}
