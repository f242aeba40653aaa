using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>One fetch request to one broker. Immutable.</summary>
/// <param name="Node">Id of the broker.</param>
/// <param name="MaxBytes">The limit of the response, which the <see cref="FetchBudget"/> has granted.</param>
/// <param name="Named">The partitions that the request names, in the order of their turns; the broker's session knows the others.</param>
/// <param name="Forgotten">The partitions that the broker has to drop from the session.</param>
/// <param name="HasTopicIds">Whether all partitions of the session have a topic id.</param>
/// <param name="SessionId">0 if there is no session yet.</param>
/// <param name="SessionEpoch">0 for the first request.</param>
internal sealed record PlannedFetch(
    int Node,
    int MaxBytes,
    IReadOnlyList<RequestedPartition> Named,
    IReadOnlyList<RequestedPartition> Forgotten,
    bool HasTopicIds,
    int SessionId,
    int SessionEpoch)
{
    /// <summary>First version in which a request has the leader epoch of the last fetched record, by which the broker notices a diverging log.</summary>
    private const short FirstVersionWithLastEpoch = 12;

    private const int NoSessionEpoch = -1;

    /// <summary>Whether the request passes one that the broker is holding. It has no session, and the broker responds at once.</summary>
    public bool Overtakes { get; init; }

    public FetchRequest Request(ConsumerOptions options, short version) => new()
    {
        MaxWaitMs = Overtakes ? 0 : options.FetchMaxWaitMs,
        // A response ends at a batch, so it may never quite reach its limit. The broker would then hold every request for the whole wait.
        MinBytes = MaxBytes < options.FetchMaxBytes ? Math.Min(options.FetchMinBytes, Math.Max(1, MaxBytes / 2)) : options.FetchMinBytes,
        MaxBytes = MaxBytes,
        IsolationLevel = (sbyte)options.IsolationLevel,
        SessionId = SessionId,
        SessionEpoch = Overtakes ? NoSessionEpoch : SessionEpoch,
        RackId = options.ClientRack,
        Topics = Topics(version),
        ForgottenTopicsData = [.. Forgotten.GroupBy(static p => (p.Partition.Topic, p.TopicId)).Select(static topic => new FetchRequest.ForgottenTopic
        {
            Topic = topic.Key.Topic,
            TopicId = topic.Key.TopicId,
            Partitions = [.. topic.Select(static p => p.Partition.Partition)],
        })],
    };

    /// <summary>A broker fills the response in the order of the request, so a topic is repeated if another topic's partition has its turn in between.</summary>
    private List<FetchRequest.FetchTopic> Topics(short version)
    {
        List<FetchRequest.FetchTopic> topics = [];
        foreach (RequestedPartition asked in Named)
        {
            if (topics.Count == 0 || topics[^1].Topic != asked.Partition.Topic || topics[^1].TopicId != asked.TopicId)
            {
                topics.Add(new FetchRequest.FetchTopic { Topic = asked.Partition.Topic, TopicId = asked.TopicId, Partitions = [] });
            }

            topics[^1].Partitions.Add(new FetchRequest.FetchPartition
            {
                Partition = asked.Partition.Partition,
                CurrentLeaderEpoch = asked.LeaderEpoch,
                FetchOffset = asked.Offset,
                LastFetchedEpoch = version >= FirstVersionWithLastEpoch ? asked.LastFetchedEpoch : -1,
                PartitionMaxBytes = asked.MaxBytes,
            });
        }

        return topics;
    }
}
