using System.Collections.Frozen;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Configuration;

/// <summary>Decides whether one more line in a node's file would change the node's effective settings. Stateless.</summary>
internal static class SettingEffect
{
    /// <summary>The keys that are a choice even with their declared default, because a node that lacks them decides by itself.</summary>
    public static readonly FrozenSet<string> OfChoice = new ConfigKey[]
    {
        ServerConfigs.DefaultReplicationFactor,
        ServerConfigs.BrokerHeartbeatIntervalMs,
        ListenersConfigs.Listeners,
        ListenersConfigs.AdvertisedListeners,
        ListenersConfigs.ListenerSecurityProtocolMap,
        ListenersConfigs.SecurityInterBrokerProtocol,
        ListenersConfigs.SocketListenBacklogSize,
        ListenersConfigs.SocketSendBufferBytes,
        ListenersConfigs.SocketReceiveBufferBytes,
        ReplicationConfigs.MinInSyncReplicas,
        ReplicationConfigs.ReplicaSocketReceiveBufferBytes,
        GroupCoordinatorConfigs.OffsetsRetentionMinutes,
        GroupCoordinatorConfigs.OffsetsTopicReplicationFactor,
        GroupCoordinatorConfigs.OffsetsTopicSegmentBytes,
        TransactionsConfigs.TransactionStateLogReplicationFactor,
        TransactionsConfigs.TransactionStateLogMinIsr,
        TransactionsConfigs.TransactionStateLogSegmentBytes,
        SharingConfigs.GroupShareDeliveryCountLimit,
        SharingConfigs.ShareReleaseBackoffMs,
        SharingConfigs.ShareCoordinatorStateTopicReplicationFactor,
        SharingConfigs.ShareCoordinatorStateTopicMinIsr,
        SharingConfigs.ShareCoordinatorColdPartitionSnapshotIntervalMs,
        SharingConfigs.ShareCoordinatorStateTopicPruneIntervalMs,
    }.Select(static key => key.Name).ToFrozenSet(StringComparer.Ordinal);

    /// <param name="node">The node's settings without the line.</param>
    /// <param name="key">A declared key, with or without the prefix of a listener.</param>
    /// <param name="value">An invalid value counts as a change.</param>
    public static bool WouldChange(BrokerConfiguration node, string key, string value)
    {
        if (!ConfigTable.Broker.TryFindWithListenerPrefix(key, out ConfigDefinition? definition)
            || !ConfigValue.TryParse(definition, value, out _, out _))
        {
            return true;
        }

        BrokerConfiguration changed = node.With(key, value);
        if (changed.Errors.Except(node.Errors).Any())
        {
            return true;
        }

        if (key != definition.Name)
        {
            return OfListener(node, key, definition) != OfListener(changed, key, definition);
        }

        return IsRead(definition) && !Equals(OfNode(node, key), OfNode(changed, key));
    }

    /// <summary>A key of TLS or SASL, or one that names a class, may stop a listener even if its value is not acted on.</summary>
    private static bool IsRead(ConfigDefinition definition) =>
        definition is { Status: ConfigStatus.ActedOn } or { IsOfZooKeeperMode: true } or { Type: ConfigType.Class }
        || ListenerSettings.Covers(definition.Name);

    /// <summary>What the node makes of a key. Several keys may give one setting, of which the first that is set wins.</summary>
    private static object? OfNode(BrokerConfiguration node, string key)
    {
        if (IsAmong(LogsConfigs.LogRetentionMs, LogsConfigs.LogRetentionMinutes, LogsConfigs.LogRetentionHours))
        {
            return node.LogRetentionTimeMs;
        }

        if (IsAmong(LogsConfigs.LogRollMs, LogsConfigs.LogRollHours))
        {
            return (node.LogRollTimeMs, node.IsSet(LogsConfigs.LogRollMs) || node.IsSet(LogsConfigs.LogRollHours));
        }

        if (IsAmong(LogsConfigs.LogRollJitterMs, LogsConfigs.LogRollJitterHours))
        {
            return node.LogRollJitterMs;
        }

        if (IsAmong(LogsConfigs.LogDirs, LogsConfigs.LogDir, QuorumConfigs.MetadataLogDir))
        {
            return (string.Join(',', node.LogDirs), node.MetadataLogDir);
        }

        // A broker without this key leaves the number to the controller's file.
        bool isChoice = OfChoice.Contains(key) || (IsAmong(ServerConfigs.NumPartitions) && !node.IsController);
        string? text = node.Value(key) is { } value ? ConfigValue.Format(value) : null;
        return (text, isChoice && node.TextOf(key) is not null);

        bool IsAmong(params ConfigKey[] keys) => Array.Exists(keys, other => other.Name == key);
    }

    /// <summary>The value that a listener gets for its key, from whatever source; null if the node does not use that listener.</summary>
    private static string? OfListener(BrokerConfiguration node, string key, ConfigDefinition definition)
    {
        if (key.Split('.', 4) is not ["listener", "name", var name, var rest])
        {
            return node.TextOf(key);
        }

        ListenerSettings listener = node.OfListener(name.ToUpperInvariant());
        if (!node.Listeners.Any(open => open.Name == listener.Name) && !node.ControllerListenerNames.Contains(listener.Name))
        {
            return null;
        }

        string? mechanism = rest == definition.Name ? null : rest.Split('.')[0];
        string source = Inherits(listener, definition.Name) ? listener.NameOf(definition.Name, mechanism) : key;
        string? text = node.TextOf(source) ?? definition.DefaultText;
        return text is not null && ConfigValue.TryParse(definition, text, out object? value, out _) ? ConfigValue.Format(value!) : text;
    }

    /// <summary>Whether a listener that lacks a key takes the value of the key without a prefix.</summary>
    private static bool Inherits(ListenerSettings listener, string key) =>
        key != SaslConfigs.SaslJaasConfig.Name
        && key != ListenersConfigs.MaxConnections.Name
        && key != ListenersConfigs.MaxConnectionCreationRate.Name
        && !(key == TlsConfigs.SslClientAuth.Name && listener.Protocol.HasSasl);
}
