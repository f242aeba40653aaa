using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Features;

/// <summary>Decides on the steps of a migration from ZooKeeper (KIP-866). Stateless: the image is the state.</summary>
internal sealed class MigrationControl(ControllerOptions options, LeaderRepair repair)
{
    /// <summary>The first records of a quorum that is to take over a ZooKeeper-mode cluster. Its brokers support no other feature.</summary>
    public static IReadOnlyList<VersionedRecord> Bootstrap(MetadataVersion version) =>
        [new(new FeatureLevelRecord { Name = FeatureName.MetadataVersion, FeatureLevel = version.Level }, 0), Enter(MigrationState.Waiting)];

    /// <summary>The brokers of a ZooKeeper-mode cluster, either alive or hosting replicas, that are not ready to follow the quorum.</summary>
    public static int[] MissingBrokers(MetadataImage quorum, MetadataImage zooKeeper) =>
    [
        .. zooKeeper.Topics.ById.Values.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.Replicas)
            .Union(zooKeeper.Cluster.Brokers.Keys).Where(id => !quorum.Cluster.IsActive(id)).Order(),
    ];

    /// <summary>Copies the metadata from ZooKeeper in one transaction. Brokers have registered with the quorum on their own.</summary>
    public ControllerResult<bool> Import(MetadataImage image, MetadataImage zooKeeper, Func<TopicImage, int, BrokerRegistration, bool> hasRestarted)
    {
        if (image.Features.Migration != MigrationState.Waiting)
        {
            return ControllerResults.Reply(false);
        }

        MetadataImage merged = zooKeeper with { Features = image.Features with { ZkMigrationState = (sbyte)MigrationState.DualWrite }, Cluster = image.Cluster };
        return ControllerResults.InBatches(
            [
                new(new BeginTransactionRecord { Name = "ZK Migration" }, 0),
                .. ImageWriter.Write(merged with { Cluster = ClusterImage.Empty }).Where(static record => record.Message is not (FeatureLevelRecord or ZkMigrationStateRecord)),
                .. repair.Repair(merged, ImageDifference.TouchedTopics(TopicsImage.Empty, merged.Topics), hasRestarted, isTakeover: true),
                Enter(MigrationState.DualWrite),
                new(new EndTransactionRecord(), 0),
            ],
            true);
    }

    /// <summary>Finalizes the migration if this controller is no longer configured for it, and no broker is left that needs ZooKeeper.</summary>
    public ControllerResult<bool> FinalizeWhenDue(MetadataImage image) =>
        image.Features.Migration == MigrationState.DualWrite && !options.IsMigrating && !image.Cluster.Brokers.Values.Any(static broker => broker.IsMigratingZkBroker)
            ? ControllerResults.Of([Enter(MigrationState.Final)], true)
            : ControllerResults.Reply(false);

    private static VersionedRecord Enter(MigrationState state) => new(new ZkMigrationStateRecord { ZkMigrationState = (sbyte)state }, 0);
}
