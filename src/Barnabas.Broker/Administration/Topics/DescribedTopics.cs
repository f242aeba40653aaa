using System.Collections.Concurrent;
using Barnabas.Broker.Listeners;
using Barnabas.Metadata.Images;
using Description = Barnabas.Protocol.Messages.MetadataResponse.MetadataResponseTopic;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Keeps the descriptions of all topics for Metadata responses. Many clients poll for all topics, and describing thousands of
/// partitions each time would delay the other connections of the same thread. The descriptions do not depend on the user, so
/// the caller applies the ACLs. Responses share the descriptions and their list, and must not change them. Thread-safe.
/// </summary>
internal sealed class DescribedTopics
{
    /// <summary>About 10 ms of work.</summary>
    private const int MaxCheapPartitions = 10_000;

    private readonly ConcurrentDictionary<(string Listener, short Version), Snapshot> _snapshots = new();

    /// <summary>Whether <see cref="Of"/> may take too long for a thread that serves connections.</summary>
    public bool IsCostly(MetadataImage image, string listener, short version)
    {
        if (_snapshots.GetValueOrDefault(KeyOf(listener, version))?.Shows(image) == true)
        {
            return false;
        }

        int partitions = 0;
        return image.Topics.ById.Values.Any(topic => (partitions += topic.Partitions.Length) > MaxCheapPartitions);
    }

    /// <summary>Describes only those partitions again that have changed, or that have a replica on a broker that has.</summary>
    public List<Description> Of(MetadataImage image, string listener, short version)
    {
        var key = KeyOf(listener, version);
        Snapshot known = _snapshots.GetValueOrDefault(key) ?? new Snapshot(image.Cluster, TopicsImage.Empty, []);
        if (known.Shows(image))
        {
            return known.Descriptions;
        }

        var view = new ListenerView(image.Cluster, listener);
        var metadata = new TopicMetadata(view, version, authorizedOperations: null);
        var earlier = known.Descriptions.ToDictionary(static old => old.TopicId);
        HashSet<int> changedBrokers = view.BrokersThatDifferIn(known.Cluster);
        Func<int, bool> isChanged = changedBrokers.Contains;

        // Topics are ordered by hash, and only the hashes of ids are the same in every process.
        List<Description> descriptions = [.. image.Topics.ById.Values.Select(Describe)];
        _snapshots[key] = new Snapshot(image.Cluster, image.Topics, descriptions);
        return descriptions;

        Description Describe(TopicImage topic)
        {
            TopicImage? before = known.Topics.Find(topic.Id);
            Description? old = earlier.GetValueOrDefault(topic.Id);
            if (ReferenceEquals(before, topic) && (changedBrokers.Count == 0 || topic.Partitions.All(IsUntouched)))
            {
                return old!;
            }

            return metadata.Shared(topic, (index, now) =>
                ReferenceEquals(before?.Partition(index), now) && IsUntouched(now) ? old!.Partitions[index] : null);
        }

        bool IsUntouched(PartitionRegistration partition) =>
            !isChanged(partition.Leader) && !partition.Replicas.Any(isChanged) && !partition.Isr.Any(isChanged);
    }

    private static (string, short) KeyOf(string listener, short version) => (listener, TopicMetadata.OldestEquivalentOf(version));

    private sealed record Snapshot(ClusterImage Cluster, TopicsImage Topics, List<Description> Descriptions)
    {
        public bool Shows(MetadataImage image) => ReferenceEquals(Cluster, image.Cluster) && ReferenceEquals(Topics, image.Topics);
    }
}
