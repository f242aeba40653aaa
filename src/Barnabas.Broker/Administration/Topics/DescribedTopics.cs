using System.Collections.Concurrent;
using Barnabas.Broker.Listeners;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Keeps the descriptions of all topics for Metadata responses. Many clients poll for all topics, and describing thousands of
/// partitions each time would delay the other connections of the same thread. The descriptions do not depend on the user, so
/// the caller applies the ACLs. Responses share the descriptions and their list, and must not change them. Thread-safe.
/// </summary>
internal sealed class DescribedTopics
{
    private readonly ConcurrentDictionary<(string Listener, short Version), Snapshot> _snapshots = new();

    /// <summary>Describes only those topics again that have changed, or all topics if a broker has changed.</summary>
    public List<MetadataResponse.MetadataResponseTopic> Of(MetadataImage image, string listener, short version)
    {
        var key = (listener, TopicMetadata.OldestEquivalentOf(version));
        Snapshot? known = _snapshots.GetValueOrDefault(key);
        if (!ReferenceEquals(known?.Cluster, image.Cluster))
        {
            known = null;
        }

        if (known is not null && ReferenceEquals(known.Topics, image.Topics))
        {
            return known.Descriptions;
        }

        var metadata = new TopicMetadata(new ListenerView(image.Cluster, listener), version, authorizedOperations: null);
        var unchanged = (known?.Descriptions ?? [])
            .Where(old => ReferenceEquals(known!.Topics.Find(old.TopicId), image.Topics.Find(old.TopicId)))
            .ToDictionary(static old => old.TopicId);

        // Topics are ordered by hash, and only the hashes of ids are the same in every process.
        List<MetadataResponse.MetadataResponseTopic> descriptions =
            [.. image.Topics.ById.Values.Select(topic => unchanged.GetValueOrDefault(topic.Id) ?? metadata.Shared(topic))];
        _snapshots[key] = new Snapshot(image.Cluster, image.Topics, descriptions);
        return descriptions;
    }

    private sealed record Snapshot(ClusterImage Cluster, TopicsImage Topics, List<MetadataResponse.MetadataResponseTopic> Descriptions);
}
