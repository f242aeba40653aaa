using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Hosting;
using Barnabas.Metadata.Control;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>The keys of server.properties that the controller uses. Stateless.</summary>
internal static class ControllerConfiguration
{
    public static ControllerOptions Of(BrokerConfiguration configuration, BrokerIdentity identity, LogManager logs, ILogger logger) => new()
    {
        NodeId = identity.NodeId,
        ClusterId = identity.ClusterId,
        IsCombined = configuration.IsBroker,
        IsMigrating = configuration.ZooKeeper.IsMigrating,
        DefaultPartitions = configuration.NumPartitions,
        DefaultReplicationFactor = (short?)configuration.GetIfSet(ServerConfigs.DefaultReplicationFactor),
        MinInSyncReplicas = configuration.TopicDefaults.MinInSyncReplicas,
        DeleteTopicEnabled = configuration.DeleteTopicEnable,
        UncleanLeaderElection = configuration.UncleanLeaderElectionEnable,
        UncleanElectionIntervalMs = configuration.UncleanLeaderElectionIntervalMs,
        AutoLeaderRebalance = configuration.AutoLeaderRebalanceEnable,
        LeaderImbalanceCheckIntervalMs = configuration.LeaderImbalanceCheckIntervalMs,
        BrokerSessionTimeoutMs = configuration.BrokerSessionTimeoutMs,
        HeartbeatIntervalMs = configuration.EffectiveHeartbeatIntervalMs,
        TokenExpiryCheckIntervalMs = configuration.TokenExpiryCheckIntervalMs,
        Inform = text => ControllerLog.Election(logger, LogLevel.Information, text),
        Warn = text => ControllerLog.Election(logger, LogLevel.Warning, text),
        IgnoresCase = logs.IgnoresCase,
        IsNameReserved = DirectoryNames.IsReserved,
    };
}
