using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Configs;

/// <summary>
/// Apache Kafka and releases up to 0.9.0 store <c>min.insync.replicas=1</c> for the cluster when they enable eligible leader
/// replicas. That hides our default, so the controller removes it, once. Stateless.
/// </summary>
internal static class StoredMinimum
{
    /// <summary>A cluster-wide setting which says that a stored 1 is a user's.</summary>
    public const string SettledKey = "barnabas.min.insync.replicas.settled";

    /// <summary>Whether the cluster has a 1 of which nobody knows who has stored it.</summary>
    public static bool IsDoubtful(MetadataImage image) => !IsSettled(image)
        && image.Configurations.Of(ConfigResource.ClusterDefault).GetValueOrDefault(DefaultReplicas.MinInSyncKey) == "1";

    /// <summary>Whether a user stores a 1 with this record, which could otherwise be taken for a leftover.</summary>
    public static bool IsChosenBy(ConfigRecord record, MetadataImage image) =>
        record is { ResourceType: (sbyte)ConfigResourceType.Broker, ResourceName: "", Name: DefaultReplicas.MinInSyncKey, Value: "1" }
        && image.Features.IsElrEnabled && !IsSettled(image);

    /// <summary>
    /// Whether to remove the 1 now: all nodes run this release, no controller has it in its file, and no partition would stop
    /// taking writes. A retired controller's registration does not count, because most metadata versions cannot remove it.
    /// </summary>
    public static bool IsDue(MetadataImage image, ControllerOptions options, Func<IEnumerable<int>> voters)
    {
        if (options.MinInSyncReplicas == 1 || !image.Features.IsElrEnabled || !IsDoubtful(image))
        {
            return false;
        }

        ClusterImage cluster = image.Cluster;
        return !cluster.Brokers.IsEmpty
            && cluster.Brokers.Values.All(broker => cluster.IsActive(broker.Id) && broker.SupportedFeatures.ContainsKey(DefaultFactor.Feature))
            && voters().All(id => id == options.NodeId
                || cluster.Controllers.GetValueOrDefault(id)?.SupportedFeatures.ContainsKey(DefaultReplicas.MinInSyncFeature) == true)
            && image.Topics.ById.Values.SelectMany(static topic => topic.Partitions)
                .All(static partition => partition.Isr.Length >= DefaultReplicas.MinInSyncOf(partition));
    }

    private static bool IsSettled(MetadataImage image) => image.Configurations.Of(ConfigResource.ClusterDefault).ContainsKey(SettledKey);
}
