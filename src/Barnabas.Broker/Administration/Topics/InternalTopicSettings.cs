using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata;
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
    public static CreateTopicsRequest.CreatableTopic? Find(string name, BrokerConfiguration configuration) => name switch
    {
        TopicName.ConsumerOffsets => new()
        {
            Name = name,
            NumPartitions = configuration.OffsetsTopicNumPartitions,
            ReplicationFactor = configuration.OffsetsTopicReplicationFactor,
            Configs =
            [
                Config(TopicConfigs.CleanupPolicy, "compact"),
                Config(TopicConfigs.CompressionType, "producer"),
                Copied(TopicConfigs.SegmentBytes, configuration.Get(GroupCoordinatorConfigs.OffsetsTopicSegmentBytes)),
            ],
        },
        TopicName.TransactionState => new()
        {
            Name = name,
            NumPartitions = configuration.TransactionStateLogNumPartitions,
            ReplicationFactor = configuration.TransactionStateLogReplicationFactor,
            Configs =
            [
                Config(TopicConfigs.CleanupPolicy, "compact"),
                Config(TopicConfigs.CompressionType, "uncompressed"),
                Config(TopicConfigs.UncleanLeaderElectionEnable, "false"),
                Config(TopicConfigs.MinInSyncReplicas, ConfigValue.Format(configuration.TransactionStateLogMinInSync)),
                Copied(TopicConfigs.SegmentBytes, configuration.Get(TransactionsConfigs.TransactionStateLogSegmentBytes)),
            ],
        },
        TopicName.ShareGroupState => new()
        {
            Name = name,
            NumPartitions = configuration.Get(ShareCoordinatorStateTopicNumPartitions),
            ReplicationFactor = configuration.Get(ShareCoordinatorStateTopicReplicationFactor),
            Configs =
            [
                Config(TopicConfigs.CleanupPolicy, "delete"),
                Config(TopicConfigs.CompressionType, "producer"),
                Config(TopicConfigs.RetentionMs, "-1"),
                Copied(TopicConfigs.MinInSyncReplicas, configuration.Get(ShareCoordinatorStateTopicMinIsr)),
                Copied(TopicConfigs.SegmentBytes, configuration.Get(ShareCoordinatorStateTopicSegmentBytes)),
            ],
        },
        Schemas when configuration.SchemaRegistryEnable => OfSchemas(configuration),
        RemoteMetadataRecords.Topic when RemoteStoreSettings.Read(configuration).Address is not null =>
            OfRemoteMetadata(RemoteMetadataSettings.Of(configuration)),
        _ => null,
    };

    /// <summary>A lost record would let an id be given out twice, so every write is flushed, and no replica that is behind may lead.</summary>
    public static CreateTopicsRequest.CreatableTopic OfSchemas(BrokerConfiguration configuration) => new()
    {
        Name = Schemas,
        NumPartitions = 1,
        ReplicationFactor = configuration.OffsetsTopicReplicationFactor,
        Configs =
        [
            Config(TopicConfigs.CleanupPolicy, "compact"),
            Config(TopicConfigs.CompressionType, "producer"),
            Config(TopicConfigs.UncleanLeaderElectionEnable, "false"),
            Config(TopicConfigs.MinInSyncReplicas, configuration.OffsetsTopicReplicationFactor >= 3 ? "2" : "1"),
            Config(TopicConfigs.FlushMessages, "1"),
            Config(TopicConfigs.MaxMessageBytes, "10485760"),
            Config(TopicConfigs.SegmentBytes, "104857600"),
        ],
    };

    /// <summary>Local segments are deleted on the word of its records, so these are flushed, and no replica that is behind may lead.</summary>
    private static CreateTopicsRequest.CreatableTopic OfRemoteMetadata(RemoteMetadataSettings settings) => new()
    {
        Name = RemoteMetadataRecords.Topic,
        NumPartitions = settings.Partitions,
        ReplicationFactor = settings.ReplicationFactor,
        Configs =
        [
            Config(TopicConfigs.CleanupPolicy, "delete"),
            Config(TopicConfigs.RetentionMs, ConfigValue.Format(settings.RetentionMs)),
            Config(TopicConfigs.RetentionBytes, "-1"),
            Config(TopicConfigs.RemoteStorageEnable, "false"),
            Config(TopicConfigs.UncleanLeaderElectionEnable, "false"),
            Copied(TopicConfigs.MinInSyncReplicas, settings.MinInSync),
            Config(TopicConfigs.FlushMessages, "1"),
        ],
    };

    private static CreateTopicsRequest.CreatableTopicConfig Copied(ConfigKey<int> key, int value) =>
        Config(key, ConfigValue.Format(value));

    private static CreateTopicsRequest.CreatableTopicConfig Config(ConfigKey key, string value) =>
        new() { Name = key.Name, Value = value };
}
