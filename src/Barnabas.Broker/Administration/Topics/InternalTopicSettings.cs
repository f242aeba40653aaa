using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Tiering.Catalog;
using static Barnabas.Broker.Configuration.Definitions.SharingConfigs;

namespace Barnabas.Broker.Topics;

/// <summary>The settings for creating internal topics, which come from the configuration of their coordinators. Stateless.</summary>
internal static class InternalTopicSettings
{
    /// <summary>The schema registry's topic. Unlike the others it is open to producers, because people restore a registry by producing into it.</summary>
    public const string Schemas = "_schemas";

    public static IReadOnlyList<string> Names { get; } =
        [TopicName.ConsumerOffsets, TopicName.TransactionState, TopicName.ShareGroupState, Schemas, RemoteMetadataRecords.Topic];

    /// <summary>Returns the creation request for an internal topic, or null for any other topic.</summary>
    /// <param name="name">The topic's name.</param>
    /// <param name="configuration">The broker's configuration.</param>
    /// <param name="factor">The replication factor, unless the configuration sets the topic's own.</param>
    public static CreateTopicsRequest.CreatableTopic? Find(
        string name, BrokerConfiguration configuration, short factor = DefaultReplicas.MaxFactor) => name switch
        {
            TopicName.ConsumerOffsets => OfOffsets(configuration, factor),
            TopicName.TransactionState => OfTransactions(configuration, factor),
            TopicName.ShareGroupState => OfShareState(configuration, factor),
            Schemas when configuration.SchemaRegistryEnable => OfSchemas(configuration, factor),
            RemoteMetadataRecords.Topic when RemoteStoreSettings.Read(configuration).Address is not null =>
                OfRemoteMetadata(RemoteMetadataSettings.Of(configuration), factor),
            _ => null,
        };

    /// <summary>A lost record would let an id be given out twice, so every write is flushed, and no replica that is behind may lead.</summary>
    public static CreateTopicsRequest.CreatableTopic OfSchemas(BrokerConfiguration configuration, short factor = DefaultReplicas.MaxFactor)
    {
        short replicas = configuration.GetIfSet(GroupCoordinatorConfigs.OffsetsTopicReplicationFactor) ?? factor;
        return new()
        {
            Name = Schemas,
            NumPartitions = 1,
            ReplicationFactor = replicas,
            Configs =
            [
                Config(TopicConfigs.CleanupPolicy, "compact"),
                Config(TopicConfigs.CompressionType, "producer"),
                Config(TopicConfigs.UncleanLeaderElectionEnable, "false"),
                Copied(TopicConfigs.MinInSyncReplicas, DefaultReplicas.MinInSyncOf(replicas)),
                Config(TopicConfigs.FlushMessages, "1"),
                Config(TopicConfigs.MaxMessageBytes, "10485760"),
                Config(TopicConfigs.SegmentBytes, "104857600"),
            ],
        };
    }

    private static CreateTopicsRequest.CreatableTopic OfOffsets(BrokerConfiguration configuration, short factor) => new()
    {
        Name = TopicName.ConsumerOffsets,
        NumPartitions = configuration.OffsetsTopicNumPartitions,
        ReplicationFactor = configuration.GetIfSet(GroupCoordinatorConfigs.OffsetsTopicReplicationFactor) ?? factor,
        Configs =
        [
            Config(TopicConfigs.CleanupPolicy, "compact"),
            Config(TopicConfigs.CompressionType, "producer"),
            Copied(TopicConfigs.SegmentBytes, configuration.Get(GroupCoordinatorConfigs.OffsetsTopicSegmentBytes)),
        ],
    };

    private static CreateTopicsRequest.CreatableTopic OfTransactions(BrokerConfiguration configuration, short factor)
    {
        short? chosen = configuration.GetIfSet(TransactionsConfigs.TransactionStateLogReplicationFactor);
        ConfigKey<int> minimum = TransactionsConfigs.TransactionStateLogMinIsr;
        return new()
        {
            Name = TopicName.TransactionState,
            NumPartitions = configuration.TransactionStateLogNumPartitions,
            ReplicationFactor = chosen ?? factor,
            Configs =
            [
                Config(TopicConfigs.CleanupPolicy, "compact"),
                Config(TopicConfigs.CompressionType, "uncompressed"),
                Config(TopicConfigs.UncleanLeaderElectionEnable, "false"),
                MinInSync(chosen ?? factor, chosen is null ? configuration.GetIfSet(minimum) : configuration.Get(minimum)),
                Copied(TopicConfigs.SegmentBytes, configuration.Get(TransactionsConfigs.TransactionStateLogSegmentBytes)),
            ],
        };
    }

    private static CreateTopicsRequest.CreatableTopic OfShareState(BrokerConfiguration configuration, short factor)
    {
        short? chosen = configuration.GetIfSet(ShareCoordinatorStateTopicReplicationFactor);
        ConfigKey<short> minimum = ShareCoordinatorStateTopicMinIsr;
        return new()
        {
            Name = TopicName.ShareGroupState,
            NumPartitions = configuration.Get(ShareCoordinatorStateTopicNumPartitions),
            ReplicationFactor = chosen ?? factor,
            Configs =
            [
                Config(TopicConfigs.CleanupPolicy, "delete"),
                Config(TopicConfigs.CompressionType, "producer"),
                Config(TopicConfigs.RetentionMs, "-1"),
                MinInSync(chosen ?? factor, chosen is null ? configuration.GetIfSet(minimum) : configuration.Get(minimum)),
                Copied(TopicConfigs.SegmentBytes, configuration.Get(ShareCoordinatorStateTopicSegmentBytes)),
            ],
        };
    }

    /// <summary>Local segments are deleted on the word of its records, so these are flushed, and no replica that is behind may lead.</summary>
    private static CreateTopicsRequest.CreatableTopic OfRemoteMetadata(RemoteMetadataSettings settings, short factor) => new()
    {
        Name = RemoteMetadataRecords.Topic,
        NumPartitions = settings.Partitions,
        ReplicationFactor = settings.ReplicationFactor ?? factor,
        Configs =
        [
            Config(TopicConfigs.CleanupPolicy, "delete"),
            Config(TopicConfigs.RetentionMs, ConfigValue.Format(settings.RetentionMs)),
            Config(TopicConfigs.RetentionBytes, "-1"),
            Config(TopicConfigs.RemoteStorageEnable, "false"),
            Config(TopicConfigs.UncleanLeaderElectionEnable, "false"),
            MinInSync(settings.ReplicationFactor ?? factor, settings.MinInSync),
            Config(TopicConfigs.FlushMessages, "1"),
        ],
    };

    /// <summary>
    /// The key is stored, so that it also holds where the cluster's default is 1. Whoever has set a coordinator's replication
    /// factor has chosen Kafka's minimum with it.
    /// </summary>
    private static CreateTopicsRequest.CreatableTopicConfig MinInSync(int replicas, int? chosen) =>
        Copied(TopicConfigs.MinInSyncReplicas, Math.Min(chosen ?? DefaultReplicas.MinInSyncOf(replicas), replicas));

    private static CreateTopicsRequest.CreatableTopicConfig Copied(ConfigKey<int> key, int value) =>
        Config(key, ConfigValue.Format(value));

    private static CreateTopicsRequest.CreatableTopicConfig Config(ConfigKey key, string value) =>
        new() { Name = key.Name, Value = value };
}
