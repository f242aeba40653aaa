using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using static Barnabas.Broker.Configuration.Definitions.ServerConfigs;
using static Barnabas.Broker.Configuration.Definitions.ZooKeeperConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>The keys of server.properties about ZooKeeper. Immutable.</summary>
internal readonly struct ZooKeeperSettings(ConfigLayers layers)
{
    public string Connect => layers.Get(ZooKeeperConnect) ?? "";

    /// <summary>Whether the node is a broker in ZooKeeper mode.</summary>
    public bool IsMode => Connect.Length > 0 && Roles.Count == 0;

    /// <summary>Whether the node takes part in a migration, as a broker in ZooKeeper mode or as a KRaft controller.</summary>
    public bool IsMigrating => layers.Get(ZooKeeperMetadataMigrationEnable) && Roles is not ["broker"];

    /// <summary>Whether a controller may write the ISR and the replicas of a partition separately.</summary>
    public bool ReassignmentsEndInSteps => IsMode;

    /// <summary>A registration in ZooKeeper has no field for how the broker last stopped.</summary>
    public bool ReportsCleanStops => !IsMode;

    public bool HasMetadataLog => !IsMode || IsMigrating;

    public bool SetsAcls => layers.Get(ZooKeeperSetAcl);

    public TimeSpan SessionTimeout => TimeSpan.FromMilliseconds(layers.Get(ZooKeeperSessionTimeoutMs));

    public TimeSpan ConnectionTimeout =>
        layers.Get(ZooKeeperConnectionTimeoutMs) is int limit ? TimeSpan.FromMilliseconds(limit) : SessionTimeout;

    /// <summary>Generated broker ids begin above this one; null if none are generated.</summary>
    public int? HighestReservedId => layers.Get(BrokerIdGenerationEnable) ? layers.Get(ReservedBrokerMaxId) : null;

    public string? PasswordSecret =>
        layers.Get(SecurityConfigs.PasswordEncoderSecret) is string { Length: > 0 } secret ? secret : null;

    /// <summary>The metadata.version with which a migration begins; null if the protocol between the brokers has none.</summary>
    public MetadataVersion? ProtocolVersion => MetadataVersion.FromName(string.Join('.', Protocol.Split('.').Take(2)));

    /// <summary>Where the metadata is offered to ZooKeeper's clients; null if it is not.</summary>
    public ListenerEndpoint? Endpoint =>
        layers.Get(ZooKeeperListener) is string { Length: > 0 } text ? ListenerText.TryParse($"ZOOKEEPER://{text}") : null;

    private string Protocol => layers.Get(InterBrokerProtocolVersion);

    private IReadOnlyList<string> Roles => layers.Get(ProcessRoles) ?? [];

    /// <summary>Why the settings of a resource cannot be kept in ZooKeeper; null if they can, or are not kept there.</summary>
    public string? RefusalToStore(ConfigResourceType type, IReadOnlyDictionary<string, string> values, int nodeId) => type switch
    {
        ConfigResourceType.Group or ConfigResourceType.ClientMetrics when IsMode =>
            $"ZooKeeper has no place for {type.KafkaName()} settings. They need a cluster in KRaft mode.",
        ConfigResourceType.Broker when (IsMode || IsMigrating) && PasswordSecret is null
            && values.Any(static value => PasswordEncoder.IsPassword(value.Key) && !PasswordEncoder.IsEncrypted(value.Value)) =>
            $"Passwords are stored in ZooKeeper only encrypted. Set password.encoder.secret on node {nodeId}.",
        _ => null,
    };

    public IEnumerable<string> Check(BrokerConfiguration configuration)
    {
        if (layers.Get(ZooKeeperListener) is string { Length: > 0 } text && Endpoint is null)
        {
            yield return ConfigValue.InvalidMessage(
                ZooKeeperListener.Name, text, "it must be a host, a colon, and a port, as 127.0.0.1:2181");
        }

        if (IsMode && ProtocolVersion is null && !Protocol.StartsWith("2.8", StringComparison.Ordinal))
        {
            yield return $"{InterBrokerProtocolVersion} is {Protocol}, but Barnabas needs topic ids. Raise it to 2.8 or later on all brokers first.";
        }

        if (IsMode && configuration.ControllerListenerNames.Any(name => configuration.Listeners.Any(listener => listener.Name == name)))
        {
            yield return "With zookeeper.connect and without process.roles, listeners must have none of controller.listener.names. For a KRaft node, set process.roles.";
        }

        if (IsMigrating && ErrorOfMigration(configuration) is { } error)
        {
            yield return $"{ZooKeeperMetadataMigrationEnable} is true, so {error}.";
        }
    }

    private string? ErrorOfMigration(BrokerConfiguration configuration) =>
        Connect.Length == 0 ? "zookeeper.connect must name the cluster to migrate"
        : Roles.Count > 1 ? "process.roles must be controller alone, or be left out for a broker"
        : ProtocolVersion is not { SupportsMetadataTransactions: true, SupportsZkMigrationRecords: true }
            ? $"{InterBrokerProtocolVersion} must be from 3.6 to 3.9, and the same on all nodes"
        : configuration.ControllerListenerNames.Count == 0 ? "controller.listener.names must name the listener of the KRaft controllers"
        : null;
}
