using System.Collections.Immutable;

namespace Barnabas.Client.Clusters;

/// <summary>What a client knows of the cluster. Immutable: each metadata response produces a new view.</summary>
public sealed record ClusterView(
    string? ClusterId,
    int ControllerId,
    ImmutableDictionary<int, BrokerNode> Brokers,
    ImmutableDictionary<string, TopicView> Topics,
    ImmutableDictionary<Guid, string> TopicNames)
{
    public static ClusterView Empty { get; } = new(
        null,
        -1,
        ImmutableDictionary<int, BrokerNode>.Empty,
        ImmutableDictionary.Create<string, TopicView>(StringComparer.Ordinal),
        ImmutableDictionary<Guid, string>.Empty);

    /// <summary>Increases with each new view, so that callers can tell whether theirs is still current.</summary>
    public long Version { get; init; }

    /// <summary>Wanted topics that a response for all topics did not list: they do not exist, or the client may not see them.</summary>
    internal ImmutableHashSet<string> AbsentTopics { get; init; } = [];

    /// <summary>Whether the view comes from a response for all topics.</summary>
    internal bool HasAllTopics { get; init; }

    public TopicView? FindTopic(string name) => Topics.GetValueOrDefault(name);

    public string? NameOf(Guid topicId) => TopicNames.GetValueOrDefault(topicId);

    public PartitionView? FindPartition(TopicPartition partition) => FindTopic(partition.Topic)?.Find(partition.Partition);

    /// <summary>Returns the broker that leads the partition; null if the partition, its leader or that broker is unknown.</summary>
    public BrokerNode? LeaderOf(TopicPartition partition) => FindPartition(partition) is { LeaderId: >= 0 } view ? Brokers.GetValueOrDefault(view.LeaderId) : null;
}
