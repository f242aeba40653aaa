using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Listeners;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Membership;

/// <summary>Creates the requests that register this node's broker and controller: incarnation, addresses, features and directories. Stateless.</summary>
internal static class Registration
{
    /// <summary>
    /// Creates the controller's registration (KIP-919), from which DescribeQuorum knows where it listens. Null if there is no controller listener.
    /// </summary>
    public static ControllerRegistrationRequest? OfController(BrokerConfiguration configuration, BrokerIdentity identity, Random random)
    {
        ListenerEndpoint[] listeners =
            [.. configuration.Listeners.Where(listener => configuration.ControllerListenerNames.Contains(listener.Name))
                .Select(listener => Reachable(listener, configuration))];
        return listeners.Length == 0 ? null : new()
        {
            ControllerId = identity.NodeId,
            IncarnationId = KafkaUuid.Create(random),
            ZkMigrationReady = configuration.ZooKeeper.IsMigrating,
            Listeners =
            [
                .. listeners.Select(static listener => new ControllerRegistrationRequest.Listener
                {
                    Name = listener.Name,
                    Host = listener.Host,
                    Port = (ushort)listener.Port,
                    SecurityProtocol = (short)listener.SecurityProtocol,
                }),
            ],
            Features =
            [
                .. SupportedFeatures.All.Concat(CommonFeaturesOf(configuration)).Select(static feature => new ControllerRegistrationRequest.Feature
                {
                    Name = feature.Key,
                    MinSupportedVersion = feature.Value.Min,
                    MaxSupportedVersion = feature.Value.Max,
                }),
            ],
        };
    }

    public static BrokerRegistrationRequest Of(
        BrokerConfiguration configuration, BrokerIdentity identity, LogManager logs, IReadOnlyList<ListenerEndpoint> bound, Guid incarnation) => new()
        {
            BrokerId = identity.NodeId,
            ClusterId = identity.ClusterId,
            IncarnationId = incarnation,
            IsMigratingZkBroker = configuration.ZooKeeper.IsMigrating,
            Rack = configuration.BrokerRack,
            PreviousBrokerEpoch = logs.PreviousBrokerEpoch,
            Listeners =
            [
                .. ListenerEndpoints.Advertised(configuration, bound).Select(static listener => new BrokerRegistrationRequest.Listener
                {
                    Name = listener.Name,
                    Host = listener.Host,
                    Port = (ushort)listener.Port,
                    SecurityProtocol = (short)listener.SecurityProtocol,
                }),
            ],
            Features =
            [
                .. FeaturesOf(configuration.ZooKeeper).Concat(OwnFeaturesOf(configuration)).Select(static feature => new BrokerRegistrationRequest.Feature
                {
                    Name = feature.Key,
                    MinSupportedVersion = feature.Value.Min,
                    MaxSupportedVersion = feature.Value.Max,
                }),
            ],
            LogDirs = [.. logs.Directories.Where(static directory => directory.IsOnline).Select(static directory => directory.Meta?.DirectoryId).OfType<Guid>()],
        };

    /// <summary>
    /// Admin clients connect to the registered address, so it is the advertised one, or the voter's if the listener is bound to every interface.
    /// </summary>
    private static ListenerEndpoint Reachable(ListenerEndpoint listener, BrokerConfiguration configuration)
    {
        ListenerEndpoint chosen = configuration.AdvertisedListeners.FirstOrDefault(advertised => advertised.Name == listener.Name) ?? listener;
        if (chosen.Host is not ("" or "0.0.0.0"))
        {
            return chosen;
        }

        QuorumVoter? self = configuration.QuorumVoters.FirstOrDefault(voter => voter.Id == configuration.NodeId);
        return self is not null && listener.Name == configuration.ControllerListenerNames[0]
            ? chosen with { Host = self.Host, Port = self.Port }
            : chosen with { Host = MachineName.Full };
    }

    private static IEnumerable<KeyValuePair<string, VersionRange>> OwnFeaturesOf(BrokerConfiguration configuration) =>
        [.. StoreOf(configuration), .. CommonFeaturesOf(configuration)];

    /// <summary>Those of our own features that controllers offer too.</summary>
    private static IEnumerable<KeyValuePair<string, VersionRange>> CommonFeaturesOf(BrokerConfiguration configuration) =>
        [.. RulesOf(configuration), .. MinInSyncOf(configuration), .. GrowthOf(configuration)];

    /// <summary>Only the file counts, because the controller knows the dynamic values.</summary>
    private static IEnumerable<KeyValuePair<string, VersionRange>> MinInSyncOf(BrokerConfiguration configuration) =>
        configuration.ZooKeeper.IsMigrating
        || configuration.WithoutDynamic().TopicDefaults.MinInSyncReplicas < DefaultReplicas.MinInSyncOf(DefaultReplicas.MaxFactor)
            ? []
            : [KeyValuePair.Create(DefaultReplicas.MinInSyncFeature, new VersionRange(0, 1))];

    private static IEnumerable<KeyValuePair<string, VersionRange>> StoreOf(BrokerConfiguration configuration)
    {
        if (TieredTopicRules.HasStore(configuration) is { } hasStore)
        {
            yield return KeyValuePair.Create(BrokerRegistration.StoreFeature, new VersionRange(0, (short)(hasStore ? 1 : 0)));
        }
    }

    private static IEnumerable<KeyValuePair<string, VersionRange>> RulesOf(BrokerConfiguration configuration) =>
        configuration.ZooKeeper.IsMigrating ? [] : [KeyValuePair.Create(TopicRules.Feature, new VersionRange(0, 1))];

    private static IEnumerable<KeyValuePair<string, VersionRange>> GrowthOf(BrokerConfiguration configuration) =>
        configuration.ZooKeeper.IsMigrating ? [] : [KeyValuePair.Create(DefaultFactor.Feature, new VersionRange(0, 1))];

    /// <summary>A broker in ZooKeeper mode offers only the version that it uses with other brokers, so that the quorum cannot leave them behind.</summary>
    private static IEnumerable<KeyValuePair<string, VersionRange>> FeaturesOf(ZooKeeperSettings zooKeeper) => SupportedFeatures.All.Select(feature =>
        feature.Key == FeatureName.MetadataVersion && zooKeeper is { IsMigrating: true, ProtocolVersion.Level: var level } ? new(feature.Key, new(level, level)) : feature);
}
