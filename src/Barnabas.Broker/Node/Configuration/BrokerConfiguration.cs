using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Raft.Consensus;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The complete configuration of a broker, typed and checked. Immutable: a dynamic change creates a new instance (<see cref="WithDynamic"/>), which the owner
/// of the current configuration publishes. Properties are named after their keys; a duration is in the unit at the end of its name.
/// </summary>
public sealed class BrokerConfiguration
{
    private static readonly Dictionary<string, string> Nothing = [];
    private readonly ConfigLayers _layers;

    private BrokerConfiguration(ConfigLayers layers)
    {
        _layers = layers;
        IsBroker = ProcessRoles.Count == 0 || ProcessRoles.Contains("broker");
        ListenerConfiguration listeners = new(layers);
        Listeners = listeners.Listeners;
        AdvertisedListeners = listeners.AdvertisedListeners;
        ControllerListenerNames = listeners.ControllerListenerNames;
        InterBrokerListenerName = listeners.InterBrokerListenerName;
        ListenerSecurityProtocolMap = listeners.SecurityProtocols;
        MaxConnectionsOfListeners = listeners.MaxConnections;
        ConnectionRatesOfListeners = listeners.ConnectionRates;
        QuorumVoters = [.. Get(QuorumConfigs.ControllerQuorumVoters).Select(QuorumVoter.TryParse).OfType<QuorumVoter>()];
        TopicDefaults = new TopicConfiguration(this, layers, Nothing);
        var conflicts = BrokerConfigurationRules.WithoutFollowing(layers, listeners.Errors.Concat(BrokerConfigurationRules.Check(this, layers)));
        Errors = [.. layers.Errors, .. conflicts.Select(SecretText.Redact)];
    }

    /// <summary>
    /// Errors in the configuration. They keep a broker from starting; after a dynamic change they are only reported, and the broker keeps running.
    /// </summary>
    public IReadOnlyList<string> Errors { get; }

    /// <summary>Why dynamic values must not be set. Those that are already stored only cause a warning.</summary>
    internal IEnumerable<string> Objections => Errors.Concat(_layers.UndeclaredReferences);

    /// <summary>The configuration of every topic without overrides.</summary>
    internal TopicConfiguration TopicDefaults { get; }

    /// <summary>Keys in the file that no table declares. They are kept and shown, but have no effect.</summary>
    /// <remarks>Do not log them: the lines of a private key become such keys if their backslashes are missing.</remarks>
    public IReadOnlyList<string> UnknownKeys => [.. Unknown.All.Order(StringComparer.Ordinal)];

    /// <summary>The messages about misspelt keys whose right spelling would change nothing.</summary>
    internal IReadOnlyList<string> HarmlessMisspellings { get; private set; } = [];

    /// <summary>The values of the file, with their references resolved.</summary>
    internal IReadOnlyDictionary<string, string> File => _layers.File;

    internal UndeclaredKeys Unknown => new(_layers.File);

    internal string? ErrorOfStoredValues() => ProtectiveSettings.ErrorOfStored(this, _layers);

    /// <summary>Keys in the file that have a value other than the default, but no effect yet.</summary>
    public IReadOnlyList<string> KeysNotActedOn =>
        [.. _layers.File.Where(pair => IsWithoutEffect(pair.Key, pair.Value)).Select(pair => pair.Key).Order(StringComparer.Ordinal)];

    /// <summary>Like <see cref="KeysNotActedOn"/>, but for keys that were set dynamically.</summary>
    public IReadOnlyList<string> DynamicKeysNotActedOn =>
        [.. _layers.PerBroker.Concat(_layers.ClusterWide).Where(pair => pair.Key is ConfigProviders.Key || IsWithoutEffect(pair.Key, pair.Value))
            .Select(pair => pair.Key).Distinct().Order(StringComparer.Ordinal)];

    // Server
    public IReadOnlyList<string> ProcessRoles => Get(ServerConfigs.ProcessRoles) ?? [];
    public bool IsBroker { get; }
    public bool IsController => (ProcessRoles.Count == 0 && !ZooKeeper.IsMode) || ProcessRoles.Contains("controller");
    internal ZooKeeperSettings ZooKeeper => new(_layers);
    public int NodeId => Get(ServerConfigs.NodeId) ?? Get(ServerConfigs.BrokerId);
    public string? BrokerRack => Get(ServerConfigs.BrokerRack);
    public string? AuthorizerClassName => Get(SecurityConfigs.AuthorizerClassName);
    public int BackgroundThreads => Get(ServerConfigs.BackgroundThreads);
    public int NumIoThreads => Get(ServerConfigs.NumIoThreads);
    public bool DeleteTopicEnable => Get(ServerConfigs.DeleteTopicEnable);
    public bool AutoCreateTopicsEnable => Get(ServerConfigs.AutoCreateTopicsEnable);
    public int NumPartitions => Get(ServerConfigs.NumPartitions);
    public int DefaultReplicationFactor => Get(ServerConfigs.DefaultReplicationFactor);
    public int MaxRequestPartitionSizeLimit => Get(ServerConfigs.MaxRequestPartitionSizeLimit);
    public int RequestTimeoutMs => Get(ServerConfigs.RequestTimeoutMs);
    public int BrokerSessionTimeoutMs => Get(ServerConfigs.BrokerSessionTimeoutMs);
    public int BrokerHeartbeatIntervalMs => Get(ServerConfigs.BrokerHeartbeatIntervalMs);
    internal int InitialBrokerRegistrationTimeoutMs => Get(ServerConfigs.InitialBrokerRegistrationTimeoutMs);
    internal bool ControlledShutdownEnable => Get(ServerConfigs.ControlledShutdownEnable);
    internal long ServerMaxStartupTimeMs => Get(ServerConfigs.ServerMaxStartupTimeMs);

    // Listeners
    public IReadOnlyList<ListenerEndpoint> Listeners { get; }

    /// <summary>The addresses that clients are given. An empty host is replaced by this machine's name; port 0 means the port that was bound.</summary>
    public IReadOnlyList<ListenerEndpoint> AdvertisedListeners { get; }

    public IReadOnlyList<string> ControllerListenerNames { get; }
    public string InterBrokerListenerName { get; }

    /// <summary>Security protocol by listener name.</summary>
    public IReadOnlyDictionary<string, SecurityProtocol> ListenerSecurityProtocolMap { get; }

    /// <summary>Unless the key is set, the largest number, which the system lowers to its own limit.</summary>
    public int SocketListenBacklogSize =>
        IsSet(ListenersConfigs.SocketListenBacklogSize) ? Get(ListenersConfigs.SocketListenBacklogSize) : int.MaxValue;
    public int SocketSendBufferBytes => BufferBytes(ListenersConfigs.SocketSendBufferBytes);
    public int SocketReceiveBufferBytes => BufferBytes(ListenersConfigs.SocketReceiveBufferBytes);
    public int SocketRequestMaxBytes => Get(ListenersConfigs.SocketRequestMaxBytes);
    internal int SaslServerMaxReceiveSize => Get(SaslConfigs.SaslServerMaxReceiveSize);
    public int QueuedMaxRequests => Get(ListenersConfigs.QueuedMaxRequests);
    public long QueuedMaxRequestBytes => Get(ListenersConfigs.QueuedMaxRequestBytes);
    public int MaxConnections => Get(ListenersConfigs.MaxConnections);

    /// <summary>Limits of single listeners, by listener name: <c>listener.name.{listener}.max.connections</c>.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsOfListeners { get; }

    internal int MaxConnectionCreationRate => Get(ListenersConfigs.MaxConnectionCreationRate);
    internal IReadOnlyDictionary<string, int> ConnectionRatesOfListeners { get; }
    public int MaxConnectionsPerIp => Get(ListenersConfigs.MaxConnectionsPerIp);

    /// <summary>Limits for single host names or addresses, which replace <see cref="MaxConnectionsPerIp"/>.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsPerIpOverrides =>
        BrokerConfigurationRules.ParseConnectionOverrides(Get(ListenersConfigs.MaxConnectionsPerIpOverrides), []);

    public long ConnectionsMaxIdleMs => Get(ListenersConfigs.ConnectionsMaxIdleMs);
    internal long SocketConnectionSetupTimeoutMs => Get(ListenersConfigs.SocketConnectionSetupTimeoutMs);
    internal long SocketConnectionSetupTimeoutMaxMs => Get(ListenersConfigs.SocketConnectionSetupTimeoutMaxMs);

    // Quotas
    internal int QuotaWindowNum => Get(QuotasConfigs.QuotaWindowNum);
    internal long QuotaWindowMs => 1000L * Get(QuotasConfigs.QuotaWindowSizeSeconds);
    internal long ControllerQuotaWindowsMs =>
        1000L * Get(QuotasConfigs.ControllerQuotaWindowNum) * Get(QuotasConfigs.ControllerQuotaWindowSizeSeconds);

    // Logs
    public IReadOnlyList<string> LogDirs => Get(LogsConfigs.LogDirs) ?? Get(LogsConfigs.LogDir);
    public long LogCacheBytes => Get(LogsConfigs.LogCacheBytes);
    internal long LogFollowerCacheBytes => Get(LogsConfigs.LogFollowerCacheBytes);

    internal string? ConsoleListenerName => Get(ListenersConfigs.ConsoleListenerName);
    internal bool SchemaRegistryEnable => Get(SchemasConfigs.SchemaRegistryEnable);
    internal string SchemaRegistryGroupId => Get(SchemasConfigs.SchemaRegistryGroupId);
    internal IReadOnlyList<string> HttpHostNames => Get(ListenersConfigs.HttpHostNames);

    internal bool IsConsoleReadOnly => Get(ListenersConfigs.ConsoleReadOnly);
    internal string? SchemaRegistryListenerName => Get(ListenersConfigs.SchemaRegistryListenerName);
    internal MonitoringSettings Monitoring => new(_layers);
    public long LogRetentionCheckIntervalMs => Get(LogsConfigs.LogRetentionCheckIntervalMs);
    public int LogFlushOffsetCheckpointIntervalMs => Get(LogsConfigs.LogFlushOffsetCheckpointIntervalMs);
    public int LogFlushStartOffsetCheckpointIntervalMs => Get(LogsConfigs.LogFlushStartOffsetCheckpointIntervalMs);
    public long LogFlushSchedulerIntervalMs => Get(LogsConfigs.LogFlushSchedulerIntervalMs);
    internal long LogDirFailureTimeoutMs => Get(LogsConfigs.LogDirFailureTimeoutMs);
    public long LogInitialTaskDelayMs => Get(LogsConfigs.LogInitialTaskDelayMs);
    public int NumRecoveryThreadsPerDataDir => Get(LogsConfigs.NumRecoveryThreadsPerDataDir);
    public bool LogCleanerEnable => Get(CleaningConfigs.LogCleanerEnable);
    public int LogCleanerThreads => Get(CleaningConfigs.LogCleanerThreads);
    public long LogCleanerBackoffMs => Get(CleaningConfigs.LogCleanerBackoffMs);
    public long LogCleanerDedupeBufferSize => Get(CleaningConfigs.LogCleanerDedupeBufferSize);
    public int LogCleanerIoBufferSize => Get(CleaningConfigs.LogCleanerIoBufferSize);
    public double LogCleanerIoBufferLoadFactor => Get(CleaningConfigs.LogCleanerIoBufferLoadFactor);
    public double LogCleanerIoMaxBytesPerSecond => Get(CleaningConfigs.LogCleanerIoMaxBytesPerSecond);
    public int MessageMaxBytes => Get(LogsConfigs.MessageMaxBytes);

    /// <summary><c>log.flush.interval.ms</c>, or <c>log.flush.scheduler.interval.ms</c> if that is not set.</summary>
    public long LogFlushIntervalMs => Get(LogsConfigs.LogFlushIntervalMs) ?? LogFlushSchedulerIntervalMs;

    /// <summary><c>log.roll.ms</c>, or <c>log.roll.hours</c> if that is not set; in milliseconds.</summary>
    public long LogRollTimeMs => Get(LogsConfigs.LogRollMs) ?? Hours(LogsConfigs.LogRollHours);

    /// <summary><c>log.roll.jitter.ms</c>, or <c>log.roll.jitter.hours</c> if that is not set; in milliseconds.</summary>
    public long LogRollJitterMs => Get(LogsConfigs.LogRollJitterMs) ?? Hours(LogsConfigs.LogRollJitterHours);

    /// <summary>
    /// The first of <c>log.retention.ms</c>, <c>log.retention.minutes</c> and <c>log.retention.hours</c> that is set, in milliseconds; -1 for unlimited
    /// retention.
    /// </summary>
    public long LogRetentionTimeMs
    {
        get
        {
            long milliseconds = Get(LogsConfigs.LogRetentionMs)
                ?? Get(LogsConfigs.LogRetentionMinutes) * 60_000L
                ?? Hours(LogsConfigs.LogRetentionHours);
            return milliseconds < 0 ? -1 : milliseconds;
        }
    }

    // Replication
    public int MinInSyncReplicas => Get(ReplicationConfigs.MinInSyncReplicas);
    public bool UncleanLeaderElectionEnable => Get(ReplicationConfigs.UncleanLeaderElectionEnable);
    public long UncleanLeaderElectionIntervalMs => Get(ReplicationConfigs.UncleanLeaderElectionIntervalMs);
    public bool AutoLeaderRebalanceEnable => Get(ReplicationConfigs.AutoLeaderRebalanceEnable);
    public long LeaderImbalanceCheckIntervalMs => 1000 * Get(ReplicationConfigs.LeaderImbalanceCheckIntervalSeconds);
    public long ReplicaLagTimeMaxMs => Get(ReplicationConfigs.ReplicaLagTimeMaxMs);
    public int ReplicaFetchWaitMaxMs => Get(ReplicationConfigs.ReplicaFetchWaitMaxMs);
    internal string? ReplicaSelectorClass => Get(ReplicationConfigs.ReplicaSelectorClass);
    internal int NumReplicaFetchers => Get(ReplicationConfigs.NumReplicaFetchers);
    internal int NumReplicaAlterLogDirsThreads => Get(ReplicationConfigs.NumReplicaAlterLogDirsThreads) ?? LogDirs.Count;
    internal int ReplicationQuotaWindowNum => Get(QuotasConfigs.ReplicationQuotaWindowNum);
    internal long ReplicationQuotaWindowMs => 1000L * Get(QuotasConfigs.ReplicationQuotaWindowSizeSeconds);
    internal int AlterLogDirsQuotaWindowNum => Get(QuotasConfigs.AlterLogDirsReplicationQuotaWindowNum);
    internal long AlterLogDirsQuotaWindowMs => 1000L * Get(QuotasConfigs.AlterLogDirsReplicationQuotaWindowSizeSeconds);
    internal long LeaderThrottledRate => Get(QuotasConfigs.LeaderReplicationThrottledRate);
    internal long FollowerThrottledRate => Get(QuotasConfigs.FollowerReplicationThrottledRate);
    internal long AlterLogDirsThrottledRate => Get(QuotasConfigs.ReplicaAlterLogDirsIoMaxBytesPerSecond);
    internal int ReplicaFetchMinBytes => Get(ReplicationConfigs.ReplicaFetchMinBytes);
    internal int ReplicaFetchMaxBytes => Get(ReplicationConfigs.ReplicaFetchMaxBytes);
    internal int ReplicaFetchResponseMaxBytes => Get(ReplicationConfigs.ReplicaFetchResponseMaxBytes);
    internal int ReplicaFetchBackoffMs => Get(ReplicationConfigs.ReplicaFetchBackoffMs);
    internal int ReplicaSocketTimeoutMs => Get(ReplicationConfigs.ReplicaSocketTimeoutMs);
    internal int ReplicaSocketReceiveBufferBytes => BufferBytes(ReplicationConfigs.ReplicaSocketReceiveBufferBytes);
    public long ReplicaHighWatermarkCheckpointIntervalMs => Get(ReplicationConfigs.ReplicaHighWatermarkCheckpointIntervalMs);
    public int FetchMaxBytes => Get(ReplicationConfigs.FetchMaxBytes);
    public int MaxIncrementalFetchSessionCacheSlots => Get(ReplicationConfigs.MaxIncrementalFetchSessionCacheSlots);
    public int FetchPurgatoryPurgeIntervalRequests => Get(ReplicationConfigs.FetchPurgatoryPurgeIntervalRequests);
    public int ProducerPurgatoryPurgeIntervalRequests => Get(ReplicationConfigs.ProducerPurgatoryPurgeIntervalRequests);

    // Quorum
    /// <summary>The static voters. Empty on a single node, which then forms the quorum alone.</summary>
    internal IReadOnlyList<QuorumVoter> QuorumVoters { get; }

    /// <summary>The servers through which a node without a list of voters finds its quorum.</summary>
    public IReadOnlyList<string> QuorumBootstrapServers => Get(QuorumConfigs.ControllerQuorumBootstrapServers);

    /// <summary>Whether a controller makes itself a voter.</summary>
    internal bool JoinsQuorum => Get(QuorumConfigs.ControllerQuorumAutoJoinEnable);

    internal QuorumTimes QuorumTimes => new()
    {
        ElectionTimeout = Get(QuorumConfigs.ControllerQuorumElectionTimeoutMs),
        ElectionBackoffMax = Get(QuorumConfigs.ControllerQuorumElectionBackoffMaxMs),
        FetchTimeout = Get(QuorumConfigs.ControllerQuorumFetchTimeoutMs),
        RequestTimeout = Get(QuorumConfigs.ControllerQuorumRequestTimeoutMs),
        RetryBackoff = Get(QuorumConfigs.ControllerQuorumRetryBackoffMs),
    };

    /// <summary>Whether this node is both a broker and a controller, and its configuration names no other node. Other nodes may still join it.</summary>
    public bool IsSingleNode => !ExpectsOtherNodes;

    /// <summary>Whether the configuration says that there are other nodes. Convenient defaults apply only if it does not.</summary>
    internal bool ExpectsOtherNodes => !IsBroker || !IsController || QuorumVoters.Any(voter => voter.Id != NodeId) || BootstrapServers.NameAnotherNode(this);

    public string MetadataLogDir => Get(QuorumConfigs.MetadataLogDir) ?? LogDirs[0];
    public int MetadataLogSegmentBytes =>
        Get(QuorumConfigs.InternalMetadataLogSegmentBytes) ?? Get(QuorumConfigs.MetadataLogSegmentBytes);
    public long MetadataLogSegmentMs => Get(QuorumConfigs.MetadataLogSegmentMs);
    public long MetadataLogMaxRecordBytesBetweenSnapshots => Get(QuorumConfigs.MetadataLogMaxRecordBytesBetweenSnapshots);
    public long MetadataLogMaxSnapshotIntervalMs => Get(QuorumConfigs.MetadataLogMaxSnapshotIntervalMs);
    public long MetadataMaxRetentionBytes => Get(QuorumConfigs.MetadataMaxRetentionBytes);
    public long MetadataMaxRetentionMs => Get(QuorumConfigs.MetadataMaxRetentionMs);

    // Transactions
    public int ProducerIdExpirationMs => Get(TransactionsConfigs.ProducerIdExpirationMs);
    public int ProducerIdExpirationCheckIntervalMs => Get(TransactionsConfigs.ProducerIdExpirationCheckIntervalMs);
    public int TransactionMaxTimeoutMs => Get(TransactionsConfigs.TransactionMaxTimeoutMs);
    internal int TransactionTimeoutCheckIntervalMs =>
        Get(TransactionsConfigs.TransactionAbortTimedOutTransactionCleanupIntervalMs);
    internal int TransactionalIdExpirationMs => Get(TransactionsConfigs.TransactionalIdExpirationMs);
    internal int TransactionalIdExpirationCheckIntervalMs =>
        Get(TransactionsConfigs.TransactionRemoveExpiredTransactionCleanupIntervalMs);
    internal int TransactionStateLogLoadBufferSize => Get(TransactionsConfigs.TransactionStateLogLoadBufferSize);
    internal bool TransactionPartitionVerificationEnable => Get(TransactionsConfigs.TransactionPartitionVerificationEnable);
    internal int AddPartitionsToTxnRetryBackoffMs => Get(TransactionsConfigs.AddPartitionsToTxnRetryBackoffMs);
    internal int AddPartitionsToTxnRetryBackoffMaxMs => Get(TransactionsConfigs.AddPartitionsToTxnRetryBackoffMaxMs);

    // Groups
    public int GroupInitialRebalanceDelayMs => Get(GroupCoordinatorConfigs.GroupInitialRebalanceDelayMs);
    public int GroupMinSessionTimeoutMs => Get(GroupCoordinatorConfigs.GroupMinSessionTimeoutMs);
    public int GroupMaxSessionTimeoutMs => Get(GroupCoordinatorConfigs.GroupMaxSessionTimeoutMs);
    public int GroupMaxSize => Get(GroupCoordinatorConfigs.GroupMaxSize);
    public IReadOnlyList<string> GroupCoordinatorRebalanceProtocols =>
        Get(GroupCoordinatorConfigs.GroupCoordinatorRebalanceProtocols);
    public int GroupConsumerMaxSize => Get(GroupCoordinatorConfigs.GroupConsumerMaxSize);

    /// <summary>Names of the assignors. Assignors that are configured by a Kafka class name are translated to their short names.</summary>
    public IReadOnlyList<string> GroupConsumerAssignors =>
        [.. Get(GroupCoordinatorConfigs.GroupConsumerAssignors).Select(GroupConfigurationRules.AssignorName)];

    public string GroupConsumerMigrationPolicy => Get(GroupCoordinatorConfigs.GroupConsumerMigrationPolicy);
    public int GroupConsumerRegexRefreshIntervalMs => Get(GroupCoordinatorConfigs.GroupConsumerRegexRefreshIntervalMs);
    public int GroupConsumerSessionTimeoutMs => Get(GroupCoordinatorConfigs.GroupConsumerSessionTimeoutMs);
    public int GroupConsumerHeartbeatIntervalMs => Get(GroupCoordinatorConfigs.GroupConsumerHeartbeatIntervalMs);
    public int GroupConsumerAssignmentIntervalMs => Get(GroupCoordinatorConfigs.GroupConsumerAssignmentIntervalMs);
    public int OffsetMetadataMaxBytes => Get(GroupCoordinatorConfigs.OffsetMetadataMaxBytes);
    public int OffsetsCommitTimeoutMs => Get(GroupCoordinatorConfigs.OffsetsCommitTimeoutMs);
    public int GroupCoordinatorThreads => Get(GroupCoordinatorConfigs.GroupCoordinatorThreads);

    public int OffsetsLoadBufferSize => Get(GroupCoordinatorConfigs.OffsetsLoadBufferSize);
    public int OffsetsRetentionMinutes => Get(GroupCoordinatorConfigs.OffsetsRetentionMinutes);
    public long OffsetsRetentionCheckIntervalMs => Get(GroupCoordinatorConfigs.OffsetsRetentionCheckIntervalMs);
    public int OffsetsTopicCompressionCodec => Get(GroupCoordinatorConfigs.OffsetsTopicCompressionCodec);

    // Internal topics, which are created when clients first need them
    public int OffsetsTopicNumPartitions => Get(GroupCoordinatorConfigs.OffsetsTopicNumPartitions);
    public short OffsetsTopicReplicationFactor => Get(GroupCoordinatorConfigs.OffsetsTopicReplicationFactor);
    public int TransactionStateLogNumPartitions => Get(TransactionsConfigs.TransactionStateLogNumPartitions);
    public short TransactionStateLogReplicationFactor => Get(TransactionsConfigs.TransactionStateLogReplicationFactor);

    /// <summary>Reads a properties file, applies <c>key=value</c> overrides, and checks the result.</summary>
    /// <exception cref="ConfigurationException">The configuration is invalid; the message lists every error.</exception>
    public static BrokerConfiguration Load(string path, IEnumerable<string>? overrides = null)
    {
        Dictionary<string, string> properties = PropertiesReader.ReadFile(path);
        PropertiesReader.Override(properties, overrides ?? []);
        BrokerConfiguration configuration = Parse(properties);
        MisspeltDirectories.Refuse(configuration);
        return configuration;
    }

    /// <exception cref="ConfigurationException">The configuration is invalid; the message lists every error.</exception>
    public static BrokerConfiguration Parse(IReadOnlyDictionary<string, string> properties) =>
        Parse(properties, static misspelling => misspelling.Error);

    /// <param name="properties">The node's settings.</param>
    /// <param name="describe">Words a misspelling in the terms of the place where the user has typed it.</param>
    internal static BrokerConfiguration Parse(IReadOnlyDictionary<string, string> properties, Func<Misspelling, string> describe)
    {
        BrokerConfiguration configuration = Unchecked(properties, out var unresolved);
        if (SafeDefaults.For(configuration, DefaultDirectories.OfThisUser) is { Count: > 0 } added)
        {
            configuration = Unchecked(added.UnionBy(properties, static pair => pair.Key).ToDictionary());
        }

        var byEffect = MisspeltKeys.Find(configuration).ToLookup(static misspelling => misspelling.Matters, describe);
        configuration.HarmlessMisspellings = [.. byEffect[false]];
        string[] errors =
        [
            .. byEffect[true],
            .. unresolved.Where(error => ProvidedValues.IsNeeded(error.Key, configuration)).Select(static error => error.Value),
            .. configuration.Errors,
        ];
        return errors.Length == 0 ? configuration : throw new ConfigurationException(string.Join(Environment.NewLine, errors));
    }

    /// <summary>Reads properties that may be incomplete or invalid, so that defaults can depend on them.</summary>
    internal static BrokerConfiguration Unchecked(IReadOnlyDictionary<string, string> properties) => Unchecked(properties, out _);

    private static BrokerConfiguration Unchecked(IReadOnlyDictionary<string, string> properties, out Dictionary<string, string> unresolved)
    {
        Dictionary<string, string> file = ProvidedValues.OfFile(properties, out unresolved);
        // Each of the two keys stands in for the other, unless its value is invalid: that error is reported once, under the key that was set.
        if (file.TryGetValue(ServerConfigs.BrokerId.Name, out string? brokerId)
            && IsReadable(ServerConfigs.NodeId.Name, brokerId))
        {
            file.TryAdd(ServerConfigs.NodeId.Name, brokerId);
        }
        else if (file.TryGetValue(ServerConfigs.NodeId.Name, out string? nodeId) && IsReadable(
            ServerConfigs.NodeId.Name, nodeId))
        {
            file.TryAdd(ServerConfigs.BrokerId.Name, nodeId);
        }

        return new(new(file, Nothing, Nothing));
    }

    /// <summary>
    /// Returns the file's configuration with these dynamic values, which replace all earlier ones. Invalid values have no effect, and are listed in
    /// <see cref="Errors"/>.
    /// </summary>
    public BrokerConfiguration WithDynamic(IReadOnlyDictionary<string, string> clusterWide, IReadOnlyDictionary<string, string> perBroker) =>
        new(new(_layers.File, clusterWide, perBroker));

    /// <summary>
    /// Returns the configuration of a topic with these overrides. Invalid overrides are ignored; <see cref="TopicConfigurationRules.Validate(IReadOnlyDictionary{string, string})"/> rejects them
    /// beforehand.
    /// </summary>
    internal TopicConfiguration ForTopic(IReadOnlyDictionary<string, string> overrides) =>
        overrides.Count == 0 ? TopicDefaults : new TopicConfiguration(this, _layers, overrides);

    internal TopicConfiguration ForReplicas(string topic, IReadOnlyDictionary<string, string> overrides, bool pausesCleanup) =>
        overrides.Count == 0 && !pausesCleanup ? TopicDefaults : new TopicConfiguration(this, _layers, overrides, topic, pausesCleanup);

    /// <summary>Whether the file or a dynamic setting names the key, whatever the value.</summary>
    internal bool IsSet(ConfigKey key) => _layers.IsSet(key.Name);

    /// <summary>
    /// Returns every declared key that is not internal, and every other key that is set, in the form that DescribeConfigs reports for this broker.
    /// </summary>
    internal IEnumerable<ConfigEntry> Describe()
    {
        HashSet<string> names = [.. ConfigTable.Broker.Definitions.Where(definition => !definition.IsInternal && definition.Status != ConfigStatus.Only39).Select(definition => definition.Name)];
        names.UnionWith(_layers.File.Keys.Except(Unknown.PossibleSecrets));
        names.UnionWith(_layers.ClusterWide.Keys.Where(IsListed));
        names.UnionWith(_layers.PerBroker.Keys);
        return names.Select(name => Describe(name, _ => true));
    }

    /// <summary>Returns the dynamic defaults of the whole cluster, in the form that DescribeConfigs reports for the broker with an empty name.</summary>
    internal IEnumerable<ConfigEntry> DescribeClusterDefaults() =>
        _layers.ClusterWide.Where(static pair => IsListed(pair.Key)).Select(pair => Describe(pair.Key, synonym => synonym.Source == ConfigSource.DynamicDefaultBroker) is var entry && entry.IsSensitive
            ? entry
            : entry with { Value = SecretText.Redact(pair.Value) });

    /// <summary>Returns the file's configuration, without any dynamic value.</summary>
    internal BrokerConfiguration WithoutDynamic() => WithDynamic(Nothing, Nothing);

    /// <summary>Returns the file's configuration with one more line.</summary>
    internal BrokerConfiguration With(string key, string value) =>
        new(new ConfigLayers(new Dictionary<string, string>(File) { [key] = value }, Nothing, Nothing));

    /// <summary>Returns the configuration of a broker in ZooKeeper mode whose id was generated.</summary>
    internal BrokerConfiguration WithNodeId(int id)
    {
        var file = new Dictionary<string, string>(_layers.File)
        {
            [ServerConfigs.BrokerId.Name] = $"{id}",
            [ServerConfigs.NodeId.Name] = $"{id}",
        };
        return id == NodeId ? this : new BrokerConfiguration(new ConfigLayers(file, Nothing, Nothing));
    }

    internal T Get<T>(ConfigKey<T> key) => _layers.Get(key);

    /// <summary>Returns null unless the key is set, for keys whose default depends on the cluster.</summary>
    internal T? GetIfSet<T>(ConfigKey<T> key)
        where T : struct => IsSet(key) ? Get(key) : null;

    /// <summary>For code that goes through a table of keys. All other code uses <see cref="Get"/>.</summary>
    internal object? Value(string name) => _layers[name];

    /// <summary>As in Kafka, a broker in KRaft mode overrides the controller's default only with a value that is set.</summary>
    internal bool OverridesController(ConfigKey<int> key) => ZooKeeper.IsMode || TextOf(key.Name) is not null;

    /// <summary>The text that was set for a key, declared or not; null if none was.</summary>
    internal string? TextOf(string name) => _layers.TextOf(name);

    /// <summary>The keys as they apply to one listener.</summary>
    internal ListenerSettings OfListener(string name) => new(_layers, name, ListenerSecurityProtocolMap.GetValueOrDefault(name));

    /// <summary>This configuration without the dynamic values that say which listeners there are.</summary>
    internal BrokerConfiguration WithListenersOfFile()
    {
        return _layers.ClusterWide.Concat(_layers.PerBroker).All(IsKept)
            ? this
            : WithDynamic(_layers.ClusterWide.Where(IsKept).ToDictionary(), _layers.PerBroker.Where(IsKept).ToDictionary());

        static bool IsKept(KeyValuePair<string, string> pair) =>
            pair.Key != ListenersConfigs.Listeners.Name
            && pair.Key != ListenersConfigs.AdvertisedListeners.Name
            && pair.Key != ListenersConfigs.ListenerSecurityProtocolMap.Name;
    }

    internal IReadOnlyList<ConfigSynonym> Synonyms(string name) => _layers.Synonyms(name, ConfigTable.Broker[name].IsSensitive);

    private static bool IsReadable(string name, string text) => ConfigValue.TryParse(ConfigTable.Broker[name], text, out _, out _);

    private bool IsWithoutEffect(string name, string text) =>
        ConfigTable.Broker.TryFindWithListenerPrefix(name, out ConfigDefinition? definition)
        && definition.Status != ConfigStatus.NotNeeded
        && !TopicRuleSettings.IsOfFamily(name)
        && !(definition.Status == ConfigStatus.NotActedOn && definition.Type == ConfigType.List && string.IsNullOrWhiteSpace(text))
        && !(definition.IsOfZooKeeperMode && (ZooKeeper.IsMode || ZooKeeper.IsMigrating))
        && (definition.Status != ConfigStatus.ActedOn || (definition.Name != name && !ListenerSettings.Covers(definition.Name)))
        && (definition.DefaultText is null || definition.DefaultText != text.Trim());

    /// <inheritdoc cref="OwnKey.IsMark"/>
    internal static bool IsMark(string name) => OwnKey.Find(ConfigResourceType.Broker, name) is { IsMark: true };

    private static bool IsListed(string name) => OwnKey.Find(ConfigResourceType.Broker, name) is not { Listing: KeyListing.Hidden };

    private ConfigEntry Describe(string name, Func<ConfigSynonym, bool> shown)
    {
        bool isKnown = ConfigTable.Broker.TryFindWithListenerPrefix(name, out ConfigDefinition? definition);

        // The tools of Apache Kafka 3 refuse to change any cluster-wide setting while the value of one is hidden.
        bool isSensitive = isKnown ? definition!.IsSensitive : !IsMark(name);
        IReadOnlyList<ConfigSynonym> synonyms = [.. _layers.Synonyms(name, isSensitive).Where(shown)];
        return new(
            name,
            isSensitive ? null : DescribedValue(name, definition, synonyms),
            synonyms.Count == 0 ? ConfigSource.Default : synonyms[0].Source,
            isSensitive,
            IsReadOnly: !isKnown || !definition!.IsDynamic,
            definition?.Type ?? ConfigType.Unknown,
            definition?.Documentation,
            synonyms);
    }

    private string? DescribedValue(string name, ConfigDefinition? definition, IReadOnlyList<ConfigSynonym> synonyms)
    {
        if (definition?.Name != name)
        {
            return synonyms.Count == 0 ? null : synonyms[0].Value;
        }

        return _layers[name] is { } value ? SecretText.Redact(ConfigValue.Format(value)) : null;
    }

    /// <summary>
    /// The size of a socket buffer if the file sets it, otherwise -1 to use the system's default. Kafka's own default of 100 KiB costs large requests and
    /// fetches up to twice the CPU time (docs/decisions/0010-connections-within-a-machine.md).
    /// </summary>
    private int BufferBytes(ConfigKey<int> key) => _layers.File.ContainsKey(key.Name) ? Get(key) : -1;

    /// <summary>
    /// More often than Kafka's default, unless configured. A broker that can send but no longer receive gets one more heartbeat out, which delays its replacement
    /// by up to one interval.
    /// </summary>
    internal int EffectiveHeartbeatIntervalMs =>
        _layers.File.ContainsKey(ServerConfigs.BrokerHeartbeatIntervalMs.Name) ? BrokerHeartbeatIntervalMs : 500;

    private long Hours(ConfigKey<int> key) => Get(key) * 3_600_000L;
}
