using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Metadata.Znodes.Formats;

namespace Barnabas.Metadata.Znodes;

/// <summary>
/// Determines which znodes have to change to get from one image to another. ZooKeeper limits the size of a transaction, so the changes come in an order in
/// which a controller can resume from any point. Immutable.
/// </summary>
/// <param name="nodeId">The node that writes.</param>
/// <param name="controllerEpoch">The current controller epoch.</param>
internal sealed class ZnodeWriter(int nodeId, int controllerEpoch)
{
    /// <summary>Whether a removed topic is only marked, and keeps its znodes until all brokers have deleted their replicas.</summary>
    public bool MarksDeletions { get; init; }

    /// <summary>Whether partition states are left for the controller to write.</summary>
    public bool OmitsStates { get; init; }

    /// <summary>Removes the znodes of a topic; its deletion marker goes last, so that the rest never looks like a topic again.</summary>
    public static IEnumerable<ZnodeChange> Remove(string topic) => [new(KafkaPaths.Topic(topic), null), new(KafkaPaths.TopicConfig(topic), null), new(KafkaPaths.Deletion(topic), null)];

    public IEnumerable<ZnodeChange> All(MetadataImage before, MetadataImage after, IPasswordEncoder passwords) =>
        [.. Topics(before, after), .. BrokerSettings(before, after, passwords), .. Clients(before, after), .. Acls(before.Acls, after.Acls), .. Tokens(before, after), .. ProducerIds(before, after)];

    /// <summary>The changes of topics and their settings.</summary>
    public IEnumerable<ZnodeChange> Topics(MetadataImage before, MetadataImage after) =>
    [
        .. ImageDifference.RemovedTopics(before.Topics, after.Topics).SelectMany(topic => MarksDeletions ? [new(KafkaPaths.Deletion(topic.Name), [])] : Remove(topic.Name)),
        .. ChangedSettings(before, after, ConfigResourceType.Topic)
            .Where(resource => after.Topics.Find(resource.Name) is { } topic && before.Topics.Find(topic.Id) is not null)
            .Select(resource => TopicSettings(after, resource.Name)),
        .. ImageDifference.TouchedTopics(before.Topics, after.Topics).SelectMany(topic => Topic(after, before.Topics.Find(topic.Id), topic)),
    ];

    private static ZnodeChange TopicSettings(MetadataImage image, string topic) => ConfigZnode.Write(KafkaPaths.TopicConfig(topic), image.Configurations.OfTopic(topic));

    private static IEnumerable<ConfigResource> ChangedSettings(MetadataImage before, MetadataImage after, ConfigResourceType type) =>
        ImageDifference.TouchedResources(before.Configurations, after.Configurations)
            .Where(resource => resource.Type == type && !before.Configurations.Of(resource).SequenceEqual(after.Configurations.Of(resource)));

    private static IEnumerable<ZnodeChange> BrokerSettings(MetadataImage before, MetadataImage after, IPasswordEncoder passwords) =>
        ChangedSettings(before, after, ConfigResourceType.Broker).Select(resource => ConfigZnode.Write(
            $"/config/brokers/{(resource.Name.Length == 0 ? KafkaPaths.Default : resource.Name.Trim())}",
            after.Configurations.Of(resource).Select(value => KeyValuePair.Create(value.Key, passwords.Encode(value.Key, value.Value)))));

    private static IEnumerable<ZnodeChange> Clients(MetadataImage before, MetadataImage after) =>
        ImageDifference.TouchedKeys(before.ClientQuotas.Entities, after.ClientQuotas.Entities)
            .Union(ImageDifference.TouchedKeys(before.Scram.Credentials, after.Scram.Credentials).Select(static key => ClientZnodes.OfUser(key.User)))
            .Order().Select(entity => ClientZnodes.Write(after, entity));

    private static IEnumerable<ZnodeChange> Acls(AclsImage before, AclsImage after)
    {
        if (before == after)
        {
            return [];
        }

        AclBinding[] now = [.. after.Entries.Values.Select(AclBinding.Of)];
        HashSet<AclBinding> changed = [.. before.Entries.Values.Select(AclBinding.Of)];
        changed.SymmetricExceptWith(now);
        var byPath = now.ToLookup(AclZnodes.PathOf);
        return changed.DistinctBy(AclZnodes.PathOf).Select(pattern => AclZnodes.Write(pattern, [.. byPath[AclZnodes.PathOf(pattern)]]));
    }

    private static IEnumerable<ZnodeChange> Tokens(MetadataImage before, MetadataImage after) =>
        ImageDifference.TouchedKeys(before.DelegationTokens.Tokens, after.DelegationTokens.Tokens).Order(StringComparer.Ordinal)
            .Select(id => TokenZnode.Write(id, after.DelegationTokens.Tokens.GetValueOrDefault(id)));

    private IEnumerable<ZnodeChange> ProducerIds(MetadataImage before, MetadataImage after) => after.ProducerIds.NextProducerId > before.ProducerIds.NextProducerId
        ? [new(KafkaPaths.ProducerIds, ClusterZnodes.WriteProducerIds(nodeId, Math.Max(0, before.ProducerIds.NextProducerId), after.ProducerIds.NextProducerId))]
        : [];

    private List<ZnodeChange> Topic(MetadataImage image, TopicImage? old, TopicImage topic)
    {
        var changed = ImageDifference.ChangedPartitions(old, topic).Select(index => (Index: index, Old: old?.Partition(index), New: topic.Partitions[index])).ToArray();
        List<ZnodeChange> changes =
        [
            .. from partition in changed
               where !OmitsStates && partition.New.PartitionEpoch != TopicZnodes.NoEpoch && !ImageDifference.HaveSameState(partition.Old, partition.New)
               select new ZnodeChange(KafkaPaths.State(topic.Name, partition.Index), TopicZnodes.WriteState(partition.New, controllerEpoch)) { Version = partition.New.PartitionEpoch },
        ];
        if (old?.HasDefaultFactor != topic.HasDefaultFactor
            || changed.Any(static partition => !ImageDifference.HaveSameReplicas(partition.Old, partition.New)))
        {
            // A replica is added to the assignment before it appears in the partition state, and is removed from the state before the assignment.
            bool grows = changed.Any(static partition => partition.New.Replicas.Except(partition.Old?.Replicas ?? []).Any());
            changes.Insert(grows ? 0 : changes.Count, new(KafkaPaths.Topic(topic.Name), TopicZnodes.WriteAssignment(topic)));
        }

        if (old is null)
        {
            changes.Insert(0, TopicSettings(image, topic.Name) with { Notification = null });
        }

        return changes;
    }
}
