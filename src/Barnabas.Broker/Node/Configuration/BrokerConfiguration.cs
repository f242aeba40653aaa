using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Raft.Consensus;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The complete configuration of a broker, typed and checked. Immutable: a dynamic change creates a new instance (<see cref="WithDynamic"/>), which the owner
/// of the current configuration publishes. Properties are named after their keys; a duration is in the unit at the end of its name.
/// </summary>
public sealed class BrokerConfiguration
{
    internal const string MaxConnectionsKey = "max.connections", ConnectionRateKey = "max.connection.creation.rate";

    private const string TransactionCopiesKey = SingleNodeReplicas.TransactionKey;
    private static readonly Dictionary<string, string> Nothing = [];
    private readonly ConfigLayers _layers;

    private BrokerConfiguration(ConfigLayers layers)
    {
        _layers = layers;
        ListenerConfiguration listeners = new(layers);
        Listeners = listeners.Listeners;
        AdvertisedListeners = listeners.AdvertisedListeners;
        ControllerListenerNames = listeners.ControllerListenerNames;
        InterBrokerListenerName = listeners.InterBrokerListenerName;
        ListenerSecurityProtocolMap = listeners.SecurityProtocols;
        MaxConnectionsOfListeners = listeners.MaxConnections;
        ConnectionRatesOfListeners = listeners.ConnectionRates;
        QuorumVoters = [.. List("controller.quorum.voters").Select(QuorumVoter.TryParse).OfType<QuorumVoter>()];
        TopicDefaults = new TopicConfiguration(this, layers, Nothing);
        var conflicts = BrokerConfigurationRules.WithoutFollowing(layers, listeners.Errors.Concat(BrokerConfigurationRules.Check(this, layers)));
        Errors = [.. layers.Errors, .. conflicts.Select(SecretText.Redact)];
    }

    /// <summary>
    /// Errors in the configuration. They keep a broker from starting; after a dynamic change they are only reported, and the broker keeps running.
    /// </summary>
    public IReadOnlyList<string> Errors { get; }

    /// <summary>The configuration of every topic without overrides.</summary>
    public TopicConfiguration TopicDefaults { get; }

    /// <summary>Keys in the file that no table declares. They are kept and shown, but have no effect.</summary>
    /// <remarks>Do not log them: the lines of a private key become such keys if their backslashes are missing.</remarks>
    public IReadOnlyList<string> UnknownKeys => [.. Unknown.All.Order(StringComparer.Ordinal)];

    internal UndeclaredKeys Unknown => new(_layers.File);

    internal string? FaultOfStoredValues() => ProtectiveSettings.FaultOfStored(this, _layers);

    /// <summary>Keys in the file that have a value other than the default, but no effect yet.</summary>
    public IReadOnlyList<string> KeysNotActedOn =>
        [.. _layers.File.Where(pair => IsWithoutEffect(pair.Key, pair.Value)).Select(pair => pair.Key).Order(StringComparer.Ordinal)];

    /// <summary>Like <see cref="KeysNotActedOn"/>, but for keys that were set dynamically.</summary>
    public IReadOnlyList<string> DynamicKeysNotActedOn =>
        [.. _layers.PerBroker.Concat(_layers.ClusterWide).Where(pair => pair.Key is ConfigProviders.Key || IsWithoutEffect(pair.Key, pair.Value))
            .Select(pair => pair.Key).Distinct().Order(StringComparer.Ordinal)];

    // Server
    public IReadOnlyList<string> ProcessRoles => List("process.roles");
    public bool IsBroker => ProcessRoles.Count == 0 || ProcessRoles.Contains("broker");
    public bool IsController => (ProcessRoles.Count == 0 && !ZooKeeper.IsMode) || ProcessRoles.Contains("controller");
    internal ZooKeeperSettings ZooKeeper => new(_layers);
    public int NodeId => NullableInt("node.id") ?? Int("broker.id");
    public string? BrokerRack => Text("broker.rack");
    public string? AuthorizerClassName => Text("authorizer.class.name");
    public int BackgroundThreads => Int("background.threads");
    public int NumIoThreads => Int("num.io.threads");
    public bool DeleteTopicEnable => Flag("delete.topic.enable");
    public bool AutoCreateTopicsEnable => Flag("auto.create.topics.enable");
    public int NumPartitions => Int("num.partitions");
    public int DefaultReplicationFactor => Int("default.replication.factor");
    public int MaxRequestPartitionSizeLimit => Int("max.request.partition.size.limit");
    public int RequestTimeoutMs => Int("request.timeout.ms");
    public int BrokerSessionTimeoutMs => Int("broker.session.timeout.ms");
    public int BrokerHeartbeatIntervalMs => Int("broker.heartbeat.interval.ms");
    internal int InitialBrokerRegistrationTimeoutMs => Int("initial.broker.registration.timeout.ms");
    internal bool ControlledShutdownEnable => Flag("controlled.shutdown.enable");
    internal long ServerMaxStartupTimeMs => Long("server.max.startup.time.ms");

    // Listeners
    public IReadOnlyList<ListenerEndpoint> Listeners { get; }

    /// <summary>The addresses that clients are given. An empty host is replaced by this machine's name; port 0 means the port that was bound.</summary>
    public IReadOnlyList<ListenerEndpoint> AdvertisedListeners { get; }

    public IReadOnlyList<string> ControllerListenerNames { get; }
    public string InterBrokerListenerName { get; }

    /// <summary>Security protocol by listener name.</summary>
    public IReadOnlyDictionary<string, SecurityProtocol> ListenerSecurityProtocolMap { get; }

    public int SocketListenBacklogSize => Int("socket.listen.backlog.size");
    public int SocketSendBufferBytes => BufferBytes("socket.send.buffer.bytes");
    public int SocketReceiveBufferBytes => BufferBytes("socket.receive.buffer.bytes");
    public int SocketRequestMaxBytes => Int("socket.request.max.bytes");
    internal int SaslServerMaxReceiveSize => Int("sasl.server.max.receive.size");
    public int QueuedMaxRequests => Int("queued.max.requests");
    public long QueuedMaxRequestBytes => Long("queued.max.request.bytes");
    public int MaxConnections => Int(MaxConnectionsKey);

    /// <summary>Limits of single listeners, by listener name: <c>listener.name.{listener}.max.connections</c>.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsOfListeners { get; }

    internal int MaxConnectionCreationRate => Int(ConnectionRateKey);
    internal IReadOnlyDictionary<string, int> ConnectionRatesOfListeners { get; }
    public int MaxConnectionsPerIp => Int("max.connections.per.ip");

    /// <summary>Limits for single host names or addresses, which replace <see cref="MaxConnectionsPerIp"/>.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsPerIpOverrides => BrokerConfigurationRules.ParseConnectionOverrides(Text("max.connections.per.ip.overrides")!, []);

    public long ConnectionsMaxIdleMs => Long("connections.max.idle.ms");
    internal long SocketConnectionSetupTimeoutMs => Long("socket.connection.setup.timeout.ms");
    internal long SocketConnectionSetupTimeoutMaxMs => Long("socket.connection.setup.timeout.max.ms");

    // Quotas
    internal int QuotaWindowNum => Int("quota.window.num");
    internal long QuotaWindowMs => 1000L * Int("quota.window.size.seconds");
    internal long ControllerQuotaWindowsMs => 1000L * Int("controller.quota.window.num") * Int("controller.quota.window.size.seconds");

    // Logs
    public IReadOnlyList<string> LogDirs => NullableList("log.dirs") ?? List("log.dir");
    public long LogCacheBytes => Long("barnabas.log.cache.bytes");
    internal long LogFollowerCacheBytes => Long("barnabas.log.follower.cache.bytes");

    internal string? ConsoleListenerName => Text("barnabas.console.listener.name");
    internal bool SchemaRegistryEnable => Value("barnabas.schema.registry.enable") is true;
    internal string SchemaRegistryGroupId => (string)Value("barnabas.schema.registry.group.id")!;
    internal IReadOnlyList<string> HttpHostNames => List("barnabas.http.host.names");
    internal string? SchemaRegistryListenerName => Text("barnabas.schema.registry.listener.name");
    internal MonitoringSettings Monitoring => new(name => _layers[name]);
    public long LogRetentionCheckIntervalMs => Long("log.retention.check.interval.ms");
    public int LogFlushOffsetCheckpointIntervalMs => Int("log.flush.offset.checkpoint.interval.ms");
    public int LogFlushStartOffsetCheckpointIntervalMs => Int("log.flush.start.offset.checkpoint.interval.ms");
    public long LogFlushSchedulerIntervalMs => Long("log.flush.scheduler.interval.ms");
    internal long LogDirFailureTimeoutMs => Long("log.dir.failure.timeout.ms");
    public long LogInitialTaskDelayMs => Long("log.initial.task.delay.ms");
    public int NumRecoveryThreadsPerDataDir => Int("num.recovery.threads.per.data.dir");
    public bool LogCleanerEnable => Flag("log.cleaner.enable");
    public int LogCleanerThreads => Int("log.cleaner.threads");
    public long LogCleanerBackoffMs => Long("log.cleaner.backoff.ms");
    public long LogCleanerDedupeBufferSize => Long("log.cleaner.dedupe.buffer.size");
    public int LogCleanerIoBufferSize => Int("log.cleaner.io.buffer.size");
    public double LogCleanerIoBufferLoadFactor => (double)_layers["log.cleaner.io.buffer.load.factor"]!;
    public double LogCleanerIoMaxBytesPerSecond => (double)_layers["log.cleaner.io.max.bytes.per.second"]!;
    public int MessageMaxBytes => Int("message.max.bytes");

    /// <summary><c>log.flush.interval.ms</c>, or <c>log.flush.scheduler.interval.ms</c> if that is not set.</summary>
    public long LogFlushIntervalMs => NullableLong("log.flush.interval.ms") ?? LogFlushSchedulerIntervalMs;

    /// <summary><c>log.roll.ms</c>, or <c>log.roll.hours</c> if that is not set; in milliseconds.</summary>
    public long LogRollTimeMs => NullableLong("log.roll.ms") ?? Hours("log.roll.hours");

    /// <summary><c>log.roll.jitter.ms</c>, or <c>log.roll.jitter.hours</c> if that is not set; in milliseconds.</summary>
    public long LogRollJitterMs => NullableLong("log.roll.jitter.ms") ?? Hours("log.roll.jitter.hours");

    /// <summary>
    /// The first of <c>log.retention.ms</c>, <c>log.retention.minutes</c> and <c>log.retention.hours</c> that is set, in milliseconds; -1 for unlimited
    /// retention.
    /// </summary>
    public long LogRetentionTimeMs
    {
        get
        {
            long milliseconds = NullableLong("log.retention.ms") ?? NullableInt("log.retention.minutes") * 60_000L ?? Hours("log.retention.hours");
            return milliseconds < 0 ? -1 : milliseconds;
        }
    }

    // Replication
    public int MinInSyncReplicas => Int("min.insync.replicas");
    public bool UncleanLeaderElectionEnable => Flag("unclean.leader.election.enable");
    public long UncleanLeaderElectionIntervalMs => Long("unclean.leader.election.interval.ms");
    public bool AutoLeaderRebalanceEnable => Flag("auto.leader.rebalance.enable");
    public long LeaderImbalanceCheckIntervalMs => 1000 * Long("leader.imbalance.check.interval.seconds");
    public long ReplicaLagTimeMaxMs => Long("replica.lag.time.max.ms");
    public int ReplicaFetchWaitMaxMs => Int("replica.fetch.wait.max.ms");
    internal string? ReplicaSelectorClass => Text("replica.selector.class");
    internal int NumReplicaFetchers => Int("num.replica.fetchers");
    internal int NumReplicaAlterLogDirsThreads => NullableInt("num.replica.alter.log.dirs.threads") ?? LogDirs.Count;
    internal int ReplicationQuotaWindowNum => Int("replication.quota.window.num");
    internal long ReplicationQuotaWindowMs => 1000L * Int("replication.quota.window.size.seconds");
    internal int AlterLogDirsQuotaWindowNum => Int("alter.log.dirs.replication.quota.window.num");
    internal long AlterLogDirsQuotaWindowMs => 1000L * Int("alter.log.dirs.replication.quota.window.size.seconds");
    internal long LeaderThrottledRate => Long("leader.replication.throttled.rate");
    internal long FollowerThrottledRate => Long("follower.replication.throttled.rate");
    internal long AlterLogDirsThrottledRate => Long("replica.alter.log.dirs.io.max.bytes.per.second");
    internal int ReplicaFetchMinBytes => Int("replica.fetch.min.bytes");
    internal int ReplicaFetchMaxBytes => Int("replica.fetch.max.bytes");
    internal int ReplicaFetchResponseMaxBytes => Int("replica.fetch.response.max.bytes");
    internal int ReplicaFetchBackoffMs => Int("replica.fetch.backoff.ms");
    internal int ReplicaSocketTimeoutMs => Int("replica.socket.timeout.ms");
    internal int ReplicaSocketReceiveBufferBytes => BufferBytes("replica.socket.receive.buffer.bytes");
    public long ReplicaHighWatermarkCheckpointIntervalMs => Long("replica.high.watermark.checkpoint.interval.ms");
    public int FetchMaxBytes => Int("fetch.max.bytes");
    public int MaxIncrementalFetchSessionCacheSlots => Int("max.incremental.fetch.session.cache.slots");
    public int FetchPurgatoryPurgeIntervalRequests => Int("fetch.purgatory.purge.interval.requests");
    public int ProducerPurgatoryPurgeIntervalRequests => Int("producer.purgatory.purge.interval.requests");

    // Quorum
    /// <summary>The static voters. Empty on a single node, which then forms the quorum alone.</summary>
    public IReadOnlyList<QuorumVoter> QuorumVoters { get; }

    /// <summary>The servers through which a node without a list of voters finds its quorum.</summary>
    public IReadOnlyList<string> QuorumBootstrapServers => List("controller.quorum.bootstrap.servers");

    /// <summary>Whether a controller makes itself a voter.</summary>
    internal bool JoinsQuorum => Flag("controller.quorum.auto.join.enable");

    internal QuorumTimes QuorumTimes => new()
    {
        ElectionTimeout = Int("controller.quorum.election.timeout.ms"),
        ElectionBackoffMax = Int("controller.quorum.election.backoff.max.ms"),
        FetchTimeout = Int("controller.quorum.fetch.timeout.ms"),
        RequestTimeout = Int("controller.quorum.request.timeout.ms"),
        RetryBackoff = Int("controller.quorum.retry.backoff.ms"),
    };

    /// <summary>Whether this node is both a broker and a controller, and its configuration names no other node. Other nodes may still join it.</summary>
    public bool IsSingleNode => !ExpectsOtherNodes;

    /// <summary>Whether the configuration says that there are other nodes. Convenient defaults apply only if it does not.</summary>
    internal bool ExpectsOtherNodes => !IsBroker || !IsController || QuorumVoters.Any(voter => voter.Id != NodeId) || BootstrapServers.NameAnotherNode(this);

    public string MetadataLogDir => Text("metadata.log.dir") ?? LogDirs[0];
    public int MetadataLogSegmentBytes => NullableInt("internal.metadata.log.segment.bytes") ?? Int("metadata.log.segment.bytes");
    public long MetadataLogSegmentMs => Long("metadata.log.segment.ms");
    public long MetadataLogMaxRecordBytesBetweenSnapshots => Long("metadata.log.max.record.bytes.between.snapshots");
    public long MetadataLogMaxSnapshotIntervalMs => Long("metadata.log.max.snapshot.interval.ms");
    public long MetadataMaxRetentionBytes => Long("metadata.max.retention.bytes");
    public long MetadataMaxRetentionMs => Long("metadata.max.retention.ms");

    // Transactions
    public int ProducerIdExpirationMs => Int("producer.id.expiration.ms");
    public int ProducerIdExpirationCheckIntervalMs => Int("producer.id.expiration.check.interval.ms");
    public int TransactionMaxTimeoutMs => Int("transaction.max.timeout.ms");
    internal int TransactionTimeoutCheckIntervalMs => Int("transaction.abort.timed.out.transaction.cleanup.interval.ms");
    internal int TransactionalIdExpirationMs => Int("transactional.id.expiration.ms");
    internal int TransactionalIdExpirationCheckIntervalMs => Int("transaction.remove.expired.transaction.cleanup.interval.ms");
    internal int TransactionStateLogLoadBufferSize => Int("transaction.state.log.load.buffer.size");
    internal bool TransactionPartitionVerificationEnable => Flag("transaction.partition.verification.enable");
    internal int AddPartitionsToTxnRetryBackoffMs => Int("add.partitions.to.txn.retry.backoff.ms");
    internal int AddPartitionsToTxnRetryBackoffMaxMs => Int("add.partitions.to.txn.retry.backoff.max.ms");

    // Groups
    public int GroupInitialRebalanceDelayMs => Int("group.initial.rebalance.delay.ms");
    public int GroupMinSessionTimeoutMs => Int("group.min.session.timeout.ms");
    public int GroupMaxSessionTimeoutMs => Int("group.max.session.timeout.ms");
    public int GroupMaxSize => Int("group.max.size");
    public IReadOnlyList<string> GroupCoordinatorRebalanceProtocols => List("group.coordinator.rebalance.protocols");
    public int GroupConsumerMaxSize => Int("group.consumer.max.size");

    /// <summary>Names of the assignors. Assignors that are configured by a Kafka class name are translated to their short names.</summary>
    public IReadOnlyList<string> GroupConsumerAssignors => [.. List("group.consumer.assignors").Select(GroupConfigurationRules.AssignorName)];

    public string GroupConsumerMigrationPolicy => Text("group.consumer.migration.policy")!;
    public int GroupConsumerRegexRefreshIntervalMs => Int("group.consumer.regex.refresh.interval.ms");
    public int GroupConsumerSessionTimeoutMs => Int("group.consumer.session.timeout.ms");
    public int GroupConsumerHeartbeatIntervalMs => Int("group.consumer.heartbeat.interval.ms");
    public int GroupConsumerAssignmentIntervalMs => Int("group.consumer.assignment.interval.ms");
    public int OffsetMetadataMaxBytes => Int("offset.metadata.max.bytes");
    public int OffsetsCommitTimeoutMs => Int("offsets.commit.timeout.ms");
    public int GroupCoordinatorThreads => Int("group.coordinator.threads");

    public int OffsetsLoadBufferSize => Int("offsets.load.buffer.size");
    public int OffsetsRetentionMinutes => Int("offsets.retention.minutes");
    public long OffsetsRetentionCheckIntervalMs => Long("offsets.retention.check.interval.ms");
    public int OffsetsTopicCompressionCodec => Int("offsets.topic.compression.codec");

    // Internal topics, which are created when clients first need them
    public int OffsetsTopicNumPartitions => Int("offsets.topic.num.partitions");
    public short OffsetsTopicReplicationFactor => Short("offsets.topic.replication.factor");
    public int TransactionStateLogNumPartitions => Int("transaction.state.log.num.partitions");

    /// <summary>
    /// A single broker can keep only one replica. Its server.properties need not say so, because transactions would otherwise fail long after startup.
    /// </summary>
    public short TransactionStateLogReplicationFactor =>
        !_layers.File.ContainsKey(TransactionCopiesKey) && !ExpectsOtherNodes && !BootstrapServers.AreInDoubt(this) ? (short)1 : Short(TransactionCopiesKey);

    internal int TransactionStateLogMinInSync => Math.Min(Int("transaction.state.log.min.isr"), TransactionStateLogReplicationFactor);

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
    public static BrokerConfiguration Parse(IReadOnlyDictionary<string, string> properties)
    {
        BrokerConfiguration configuration = Unchecked(properties, out var unresolved);
        string[] errors =
            [.. unresolved.Where(fault => ProvidedValues.IsNeeded(fault.Key, configuration)).Select(static fault => fault.Value), .. configuration.Errors];
        return errors.Length == 0 ? configuration : throw new ConfigurationException(string.Join(Environment.NewLine, errors));
    }

    /// <summary>Reads properties that may be incomplete or invalid, so that defaults can depend on them.</summary>
    internal static BrokerConfiguration Unchecked(IReadOnlyDictionary<string, string> properties) => Unchecked(properties, out _);

    private static BrokerConfiguration Unchecked(IReadOnlyDictionary<string, string> properties, out Dictionary<string, string> unresolved)
    {
        Dictionary<string, string> file = ProvidedValues.OfFile(properties, out unresolved);
        // Each of the two keys stands in for the other, unless its value is invalid: that error is reported once, under the key that was set.
        if (file.TryGetValue("broker.id", out string? brokerId) && IsReadable("node.id", brokerId))
        {
            file.TryAdd("node.id", brokerId);
        }
        else if (file.TryGetValue("node.id", out string? nodeId) && IsReadable("node.id", nodeId))
        {
            file.TryAdd("broker.id", nodeId);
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
    /// Returns the configuration of a topic with these overrides. Invalid overrides are ignored; <see cref="TopicConfigurationRules.Validate"/> rejects them
    /// beforehand.
    /// </summary>
    public TopicConfiguration ForTopic(IReadOnlyDictionary<string, string> overrides) =>
        overrides.Count == 0 ? TopicDefaults : new TopicConfiguration(this, _layers, overrides);

    /// <summary>
    /// Returns every declared key that is not internal, and every other key that is set, in the form that DescribeConfigs reports for this broker.
    /// </summary>
    public IEnumerable<ConfigEntry> Describe()
    {
        HashSet<string> names = [.. ConfigTable.Broker.Definitions.Where(definition => !definition.IsInternal && definition.Status != ConfigStatus.Only39).Select(definition => definition.Name)];
        names.UnionWith(_layers.File.Keys.Except(Unknown.PossibleSecrets));
        names.UnionWith(_layers.ClusterWide.Keys);
        names.UnionWith(_layers.PerBroker.Keys);
        return names.Select(name => Describe(name, _ => true));
    }

    /// <summary>Returns the dynamic defaults of the whole cluster, in the form that DescribeConfigs reports for the broker with an empty name.</summary>
    public IEnumerable<ConfigEntry> DescribeClusterDefaults() =>
        _layers.ClusterWide.Select(pair => Describe(pair.Key, synonym => synonym.Source == ConfigSource.DynamicDefaultBroker) is var entry && entry.IsSensitive
            ? entry
            : entry with { Value = SecretText.Redact(pair.Value) });

    /// <summary>Returns the configuration of a broker in ZooKeeper mode whose id was generated.</summary>
    internal BrokerConfiguration WithNodeId(int id) =>
        id == NodeId ? this : new(new(new Dictionary<string, string>(_layers.File) { ["broker.id"] = $"{id}", ["node.id"] = $"{id}" }, Nothing, Nothing));

    /// <summary>Returns this configuration with a value for those of the keys that the file does not set.</summary>
    internal BrokerConfiguration WithDefault(IEnumerable<string> keys, string value)
    {
        var file = _layers.File.UnionBy(keys.Select(key => KeyValuePair.Create(key, value)), static pair => pair.Key).ToDictionary();
        return new BrokerConfiguration(new ConfigLayers(file, _layers.ClusterWide, _layers.PerBroker));
    }

    internal object? Value(string name) => _layers[name];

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

        static bool IsKept(KeyValuePair<string, string> pair) => pair.Key is not ("listeners" or "advertised.listeners" or "listener.security.protocol.map");
    }

    internal IReadOnlyList<ConfigSynonym> Synonyms(string name) => _layers.Synonyms(name, ConfigTable.Broker[name].IsSensitive);

    private static bool IsReadable(string name, string text) => ConfigValue.TryParse(ConfigTable.Broker[name], text, out _, out _);

    private bool IsWithoutEffect(string name, string text) =>
        ConfigTable.Broker.TryFindWithListenerPrefix(name, out ConfigDefinition? definition)
        && definition.Status != ConfigStatus.NotNeeded
        && !(definition.Status == ConfigStatus.NotActedOn && definition.Type == ConfigType.List && string.IsNullOrWhiteSpace(text))
        && !(definition.IsOfZooKeeperMode && (ZooKeeper.IsMode || ZooKeeper.IsMigrating))
        && (definition.Status != ConfigStatus.ActedOn || (definition.Name != name && !ListenerSettings.Covers(definition.Name)))
        && (definition.DefaultText is null || definition.DefaultText != text.Trim());

    private ConfigEntry Describe(string name, Func<ConfigSynonym, bool> shown)
    {
        bool isKnown = ConfigTable.Broker.TryFindWithListenerPrefix(name, out ConfigDefinition? definition);
        bool isSensitive = !isKnown || definition!.IsSensitive;
        IReadOnlyList<ConfigSynonym> synonyms = [.. _layers.Synonyms(name, isSensitive).Where(shown)];
        return new(
            name,
            isSensitive ? null : DescribedValue(name, definition!, synonyms),
            synonyms.Count == 0 ? ConfigSource.Default : synonyms[0].Source,
            isSensitive,
            IsReadOnly: !isKnown || !definition!.IsDynamic,
            definition?.Type ?? ConfigType.Unknown,
            definition?.Documentation,
            synonyms);
    }

    private string? DescribedValue(string name, ConfigDefinition definition, IReadOnlyList<ConfigSynonym> synonyms)
    {
        if (definition.Name != name)
        {
            return synonyms.Count == 0 ? null : synonyms[0].Value;
        }

        return _layers[name] is { } value ? SecretText.Redact(ConfigValue.Format(value)) : null;
    }

    /// <summary>
    /// The size of a socket buffer if the file sets it, otherwise -1 to use the system's default. Kafka's own default of 100 KiB costs large requests and
    /// fetches up to twice the CPU time (docs/decisions/0010-connections-within-a-machine.md).
    /// </summary>
    private int BufferBytes(string name) => _layers.File.ContainsKey(name) ? Int(name) : -1;

    /// <summary>
    /// More often than Kafka's default, unless configured. A broker that can send but no longer receive gets one more heartbeat out, which delays its replacement
    /// by up to one interval.
    /// </summary>
    internal int EffectiveHeartbeatIntervalMs => _layers.File.ContainsKey("broker.heartbeat.interval.ms") ? BrokerHeartbeatIntervalMs : 500;

    private bool Flag(string name) => (bool)_layers[name]!;

    private int Int(string name) => (int)_layers[name]!;

    private int? NullableInt(string name) => (int?)_layers[name];

    private short Short(string name) => (short)_layers[name]!;

    private long Long(string name) => (long)_layers[name]!;

    private long? NullableLong(string name) => (long?)_layers[name];

    private long Hours(string name) => Int(name) * 3_600_000L;

    private string? Text(string name) => (string?)_layers[name];

    private IReadOnlyList<string> List(string name) => NullableList(name) ?? [];

    private IReadOnlyList<string>? NullableList(string name) => (IReadOnlyList<string>?)_layers[name];
}
