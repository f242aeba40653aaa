using System.Collections.Immutable;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Compares two images that do not come from the same log. Parts that they share are skipped, and the order of results is fixed. Stateless.</summary>
internal static class ImageDifference
{
    /// <summary>Returns the step from one image to another. Its delta has brokers, topics, configurations and quotas; subscribers read the rest from the image.</summary>
    public static MetadataChange Between(MetadataImage before, MetadataImage after)
    {
        var delta = new MetadataDelta(before);
        foreach (IMetadataRecord record in BrokerRecords(before, after).Concat(TopicRecords(before, after)).Concat(SettingRecords(before, after)))
        {
            delta.Replay(record);
        }

        return new(delta, after);
    }

    public static IEnumerable<TopicImage> RemovedTopics(TopicsImage before, TopicsImage after) =>
        ReferenceEquals(before, after) ? [] : ByName(before.ById.Values.Where(topic => !after.ById.ContainsKey(topic.Id)));

    /// <summary>The topics that are new or may have changed.</summary>
    public static IEnumerable<TopicImage> TouchedTopics(TopicsImage before, TopicsImage after) =>
        ReferenceEquals(before, after) ? [] : ByName(after.ById.Values.Where(topic => !ReferenceEquals(topic, before.Find(topic.Id))));

    public static IEnumerable<int> ChangedPartitions(TopicImage? before, TopicImage after) =>
        Enumerable.Range(0, after.Partitions.Length).Where(index => !AreSame(before?.Partition(index), after.Partitions[index]));

    public static bool HaveSameBrokers(ClusterImage? one, ClusterImage other) => one is not null && one.Brokers.Values.SequenceEqual(other.Brokers.Values);

    public static bool HaveSameReplicas(PartitionRegistration? one, PartitionRegistration other) =>
        one is not null && one.Replicas.SequenceEqual(other.Replicas)
        && one.AddingReplicas.SequenceEqual(other.AddingReplicas) && one.RemovingReplicas.SequenceEqual(other.RemovingReplicas);

    public static bool HaveSameState(PartitionRegistration? one, PartitionRegistration other) =>
        one is not null && (one.Leader, one.LeaderEpoch, one.PartitionEpoch) == (other.Leader, other.LeaderEpoch, other.PartitionEpoch) && one.Isr.SequenceEqual(other.Isr);

    /// <summary>The keys that are in only one of two dictionaries, or whose values may differ, in no particular order.</summary>
    public static IEnumerable<TKey> TouchedKeys<TKey, TValue>(IReadOnlyDictionary<TKey, TValue> before, IReadOnlyDictionary<TKey, TValue> after)
        where TValue : class => ReferenceEquals(before, after)
        ? []
        : after.Where(entry => !ReferenceEquals(entry.Value, before.GetValueOrDefault(entry.Key))).Select(static entry => entry.Key)
            .Concat(before.Keys.Where(key => !after.ContainsKey(key)));

    public static IEnumerable<ConfigResource> TouchedResources(ConfigurationsImage before, ConfigurationsImage after) =>
        TouchedKeys(before.Resources, after.Resources).OrderBy(static resource => resource.Type).ThenBy(static resource => resource.Name, StringComparer.Ordinal);

    /// <summary>The records that replace all values of a resource.</summary>
    public static IEnumerable<IMetadataRecord> Replace(MetadataImage image, ConfigResource resource, IReadOnlyDictionary<string, string> values) =>
        image.Configurations.Of(resource).Keys.Union(values.Keys).Select(key => new ConfigRecord
        {
            ResourceType = (sbyte)resource.Type,
            ResourceName = resource.Name,
            Name = key,
            Value = values.GetValueOrDefault(key),
        });

    /// <summary>The records that replace all quotas of an entity.</summary>
    public static IEnumerable<IMetadataRecord> Replace(MetadataImage image, ClientQuotaEntity entity, IReadOnlyDictionary<string, double> values) =>
        (image.ClientQuotas.Entities.GetValueOrDefault(entity)?.Keys ?? []).Union(values.Keys).Select(key => new ClientQuotaRecord
        {
            Entity = [.. entity.Parts.Select(static part => new ClientQuotaRecord.EntityData { EntityType = part.Key, EntityName = part.Value })],
            Key = key,
            Value = values.GetValueOrDefault(key),
            Remove = !values.ContainsKey(key),
        });

    private static IEnumerable<TopicImage> ByName(IEnumerable<TopicImage> topics) => topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal);

    private static bool AreSame(PartitionRegistration? one, PartitionRegistration other) =>
        ReferenceEquals(one, other) || (HaveSameState(one, other) && HaveSameReplicas(one, other) && one!.Directories.SequenceEqual(other.Directories));

    private static IEnumerable<IMetadataRecord> BrokerRecords(MetadataImage before, MetadataImage after) =>
        TouchedKeys(before.Cluster.Brokers, after.Cluster.Brokers).Select(IMetadataRecord (id) => after.Cluster.Broker(id) is { } broker
            ? broker.ToRecord(MetadataVersion.Latest)
            : new UnregisterBrokerRecord { BrokerId = id, BrokerEpoch = before.Cluster.Brokers[id].Epoch });

    private static IEnumerable<IMetadataRecord> TopicRecords(MetadataImage before, MetadataImage after)
    {
        foreach (TopicImage topic in RemovedTopics(before.Topics, after.Topics))
        {
            yield return new RemoveTopicRecord { TopicId = topic.Id };
        }

        foreach (TopicImage topic in TouchedTopics(before.Topics, after.Topics))
        {
            TopicImage? old = before.Topics.Find(topic.Id);
            if (old is null)
            {
                yield return new TopicRecord { Name = topic.Name, TopicId = topic.Id };
            }

            foreach (int index in ChangedPartitions(old, topic))
            {
                yield return topic.Partitions[index].ToRecord(topic.Id, index, MetadataVersion.Latest);
            }
        }
    }

    private static IEnumerable<IMetadataRecord> SettingRecords(MetadataImage before, MetadataImage after) =>
    [
        .. TouchedResources(before.Configurations, after.Configurations).SelectMany(resource => Replace(before, resource, after.Configurations.Of(resource))),
        .. TouchedKeys(before.ClientQuotas.Entities, after.ClientQuotas.Entities).Order()
            .SelectMany(entity => Replace(before, entity, after.ClientQuotas.Entities.GetValueOrDefault(entity, ImmutableSortedDictionary<string, double>.Empty))),
    ];
}
