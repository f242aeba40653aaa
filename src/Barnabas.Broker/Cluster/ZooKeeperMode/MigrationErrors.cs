using Barnabas.Broker.Configuration;
using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Control.Features;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.ZooKeeperMode;

/// <summary>Finds what prevents a KRaft quorum from taking over a cluster on ZooKeeper, and describes it for the operator. Stateless.</summary>
internal static class MigrationErrors
{
    /// <summary>Returns why continuing would lose metadata, or null. A controller that was active until a moment ago may take its claim back.</summary>
    public static string? Find(ZnodeStore store, MetadataImage quorum, string clusterId, ControllerClaim claim, bool wasInCharge)
    {
        ZnodeReader zooKeeper = store.Reader;
        if (zooKeeper.ClusterId != clusterId || store.Election is null)
        {
            return $"ZooKeeper has cluster {zooKeeper.ClusterId ?? "(none)"}, but this quorum was formatted for {clusterId}. Check zookeeper.connect, or format the controllers again.";
        }

        if (zooKeeper.Controller.QuorumEpoch > claim.QuorumEpoch || zooKeeper.MigratedOffset > (quorum.Features.Migration == MigrationState.Waiting ? -1 : quorum.Provenance.LastOffset))
        {
            return $"Another KRaft controller has gone further than this one. If its migration was given up, delete {KafkaPaths.Migration} and {KafkaPaths.Controller}.";
        }

        if (quorum.Features.Migration == MigrationState.DualWrite)
        {
            return zooKeeper.MigratedOffset is null || (store.HasElectedSinceMigration && !wasInCharge)
                ? "The migration was rolled back, so this quorum is out of date. To try again, stop the controllers and format empty directories."
                : null;
        }

        return store.Errors is [var error, ..] ? error
            : zooKeeper.Image.Configurations.Resources.Values.Any(static values => values.Any(static value => PasswordEncoder.IsPassword(value.Key) && PasswordEncoder.IsEncrypted(value.Value)))
                ? "Passwords under /config/brokers cannot be decrypted. Give the controllers the password.encoder.secret of the brokers."
            : null;
    }

    /// <summary>Describes what the migration is still waiting for; null if everything is ready.</summary>
    public static string? FindAwaited(ZnodeStore store, MetadataImage quorum, QuorumDescription voters)
    {
        int[] controllers = [.. voters.Voters.Select(static voter => voter.NodeId)
            .Where(id => quorum.Features.MetadataVersion.SupportsControllerRegistration && quorum.Cluster.Controllers.GetValueOrDefault(id)?.ZkMigrationReady != true)];
        int[] brokers = MigrationControl.MissingBrokers(quorum, store.Reader.Image);
        return controllers.Length > 0 ? $"these controllers to start with zookeeper.metadata.migration.enable: {string.Join(", ", controllers)}"
            : brokers.Length > 0 ? $"these brokers to start with zookeeper.metadata.migration.enable: {string.Join(", ", brokers)}"
            : store.Reader.Image.Cluster.Brokers.IsEmpty ? "a broker"
            : !store.Reader.Topics.WithoutId.IsEmpty ? $"topic {store.Reader.Topics.WithoutId.Keys.First()} to get an id"
            : null;
    }
}
