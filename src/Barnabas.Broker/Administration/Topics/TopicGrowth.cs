using System.Globalization;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Decides how an internal topic that was created for too few brokers gains its replicas, and then its
/// <c>min.insync.replicas</c>. Such a topic has a mark: a cluster-wide setting with the number of replicas that it has been
/// given so far. Replicas that an operator removes are therefore not added again. Stateless.
/// </summary>
internal static class TopicGrowth
{
    private const string MarkPrefix = OwnKey.GrowthPrefix;

    public static int? MarkOf(string topic, MetadataImage image) =>
        NumberOf(image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(MarkPrefix + topic));

    /// <summary>Returns the request that sets the mark, or removes it for null.</summary>
    public static IncrementalAlterConfigsRequest Mark(string topic, int? replicas) =>
        Set(ConfigResource.ClusterDefault, MarkPrefix + topic, replicas);

    /// <summary>Returns null if there is nothing to do until the metadata changes.</summary>
    /// <param name="topic">The topic as it is.</param>
    /// <param name="usual">The topic as a cluster with enough brokers would create it.</param>
    /// <param name="image">The metadata.</param>
    /// <param name="budget">How much one step may copy.</param>
    public static Step? Next(TopicImage topic, CreateTopicsRequest.CreatableTopic usual, MetadataImage image, Budget budget)
    {
        if (MarkOf(topic.Name, image) is not { } given
            || topic.Partitions.Any(static partition => !partition.AddingReplicas.IsEmpty || !partition.RemovingReplicas.IsEmpty))
        {
            return null;
        }

        int replicas = topic.Partitions.Min(static partition => partition.Replicas.Length);
        if (replicas >= usual.ReplicationFactor)
        {
            return Finish(topic, usual, image);
        }

        if (replicas > given)
        {
            return new Step.Configure(topic.Name, Mark(topic.Name, replicas));
        }

        BrokerRegistration[] brokers =
        [
            .. image.Cluster.Brokers.Values
                .Where(static broker => broker is { Fenced: false, InControlledShutdown: false, TakesNewReplicas: true }),
        ];
        int wanted = Math.Min(usual.ReplicationFactor, brokers.Length);
        return wanted > given ? Grow(topic, wanted, brokers, budget) : null;
    }

    /// <summary>The brokers that are down while a growing topic is being copied to them.</summary>
    public static int[] AwaitedBrokers(TopicImage topic, MetadataImage image) => MarkOf(topic.Name, image) is null
        ? []
        : [.. topic.Partitions.SelectMany(static partition => partition.AddingReplicas).Distinct().Where(id => !image.Cluster.IsActive(id)).Order()];

    /// <summary>Extends as many partitions as fit into the budget, and at least one.</summary>
    private static Step.Reassign Grow(TopicImage topic, int wanted, BrokerRegistration[] brokers, Budget budget)
    {
        List<AlterPartitionReassignmentsRequest.ReassignablePartition> partitions = [];
        long bytes = 0;
        foreach (var (index, partition) in topic.Partitions.Index().Where(one => one.Item.Replicas.Length < wanted))
        {
            long copies = budget.SizeOf(index) * (wanted - partition.Replicas.Length);
            if (partitions.Count > 0 && bytes + copies > budget.MaxBytes)
            {
                break;
            }

            bytes += copies;
            partitions.Add(new() { PartitionIndex = index, Replicas = Extend([.. partition.Replicas], index, wanted, brokers) });
        }

        var request = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = topic.Name, Partitions = partitions }] };
        return new Step.Reassign(topic.Name, wanted, bytes, request);
    }

    /// <summary>Prefers new racks, and spreads replicas and preferred leaders. Partition 0 keeps its first replica.</summary>
    private static List<int> Extend(List<int> replicas, int index, int wanted, BrokerRegistration[] brokers)
    {
        while (replicas.Count < wanted)
        {
            var racks = brokers.Where(broker => replicas.Contains(broker.Id)).Select(static broker => broker.Rack).ToHashSet();
            var others = Rotate(brokers.Where(broker => !replicas.Contains(broker.Id)).ToList(), index);
            replicas.Add(others.MinBy(broker => racks.Contains(broker.Rack))!.Id);
        }

        return Rotate(replicas, index);
    }

    private static List<T> Rotate<T>(List<T> items, int by) => [.. items.Skip(by % items.Count), .. items.Take(by % items.Count)];

    private static Step.Configure? Finish(TopicImage topic, CreateTopicsRequest.CreatableTopic usual, MetadataImage image)
    {
        string key = TopicConfigs.MinInSyncReplicas.Name;
        int? minimum = NumberOf(usual.Configs.Find(config => config.Name == key)?.Value);
        if (NumberOf(image.Configurations.OfTopic(topic.Name).GetValueOrDefault(key)) < minimum)
        {
            // With too few replicas in sync, the topic would refuse all writes.
            return topic.Partitions.All(partition => partition.Isr.Length >= minimum)
                ? new Step.Configure(topic.Name, Set(ConfigResource.Topic(topic.Name), key, minimum))
                : null;
        }

        return new Step.Configure(topic.Name, Mark(topic.Name, null));
    }

    private static IncrementalAlterConfigsRequest Set(ConfigResource resource, string key, int? value)
    {
        var config = new IncrementalAlterConfigsRequest.AlterableConfig
        {
            Name = key,
            ConfigOperation = (sbyte)(value is null ? ConfigOperation.Delete : ConfigOperation.Set),
            Value = value?.ToString(CultureInfo.InvariantCulture),
        };
        return new() { Resources = [new() { ResourceType = (sbyte)resource.Type, ResourceName = resource.Name, Configs = [config] }] };
    }

    private static int? NumberOf(string? text) => int.TryParse(text, CultureInfo.InvariantCulture, out int number) ? number : null;

    /// <param name="MaxBytes">The bytes that one step may copy.</param>
    /// <param name="SizeOf">Returns the bytes of a partition.</param>
    internal sealed record Budget(long MaxBytes, Func<int, long> SizeOf);

    /// <summary>A request for the controller.</summary>
    internal abstract record Step(string Topic)
    {
        public sealed record Reassign(string Topic, int Replicas, long Bytes, AlterPartitionReassignmentsRequest Request) : Step(Topic);

        public sealed record Configure(string Topic, IncrementalAlterConfigsRequest Request) : Step(Topic);
    }
}
