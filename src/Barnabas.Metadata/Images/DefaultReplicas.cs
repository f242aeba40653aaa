using Barnabas.Metadata.Features;

namespace Barnabas.Metadata.Images;

/// <summary>
/// The replication factor and <c>min.insync.replicas</c> of every topic for which nobody has set them: a replica on each
/// broker, up to three, and two of three in sync. Stateless.
/// </summary>
internal static class DefaultReplicas
{
    public const short MaxFactor = 3;
    public const string MinInSyncKey = "min.insync.replicas";

    /// <summary>
    /// A feature that is never finalized. A broker offers it if, as a leader, it requires at least the default minimum.
    /// Apache Kafka, earlier releases and a broker with a lower value in its file do not. Since 0.11.0, controllers offer it likewise.
    /// </summary>
    public const string MinInSyncFeature = "barnabas.default.min.isr";

    /// <summary>Brokers that are down count, so that an outage never lowers the factor. Cordoned brokers do not.</summary>
    public static short FactorIn(MetadataImage image)
    {
        var registered = image.Cluster.Brokers.Values.Where(static broker => broker.TakesNewReplicas).Select(static broker => broker.Id);
        return (short)Math.Max(1, registered.Concat(ForgottenBrokers(image)).Take(MaxFactor).Count());
    }

    /// <summary>ZooKeeper forgets a broker that stops, so only the assignments of partitions still name that broker.</summary>
    public static IEnumerable<int> ForgottenBrokers(MetadataImage image) => image.Features.Migration != MigrationState.ZooKeeper
        ? []
        : image.Topics.ById.Values
            .SelectMany(static topic => topic.Partitions)
            .SelectMany(static partition => partition.Replicas.Except(partition.RemovingReplicas))
            .Where(id => image.Cluster.Broker(id) is null)
            .Distinct();

    /// <summary>Two replicas need only one in sync, because every restart would otherwise stop the writes.</summary>
    public static int MinInSyncOf(int replicas) => replicas >= MaxFactor ? 2 : 1;

    public static int MinInSyncOf(PartitionRegistration partition) => MinInSyncOf(EffectiveMinimum.FactorOf(partition));

    /// <summary>The lowest of the topic's partitions, which differ only after a reassignment of some.</summary>
    public static int MinInSyncOf(TopicImage topic) => topic.Partitions.Select(MinInSyncOf).DefaultIfEmpty(1).Min();

    /// <summary>
    /// The default that every possible leader of the partition requires. Elections must not assume more: a leader that
    /// commits alone gets ahead of replicas that the controller would still take for complete.
    /// </summary>
    public static int AssuredMinInSyncOf(PartitionRegistration partition, ClusterImage cluster)
    {
        foreach (int replica in partition.Replicas)
        {
            if (cluster.Broker(replica)?.SupportedFeatures.ContainsKey(MinInSyncFeature) != true)
            {
                return 1;
            }
        }

        return MinInSyncOf(partition);
    }
}
