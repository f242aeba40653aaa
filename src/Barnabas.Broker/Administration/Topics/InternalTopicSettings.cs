using Barnabas.Broker.Configuration;
using Barnabas.Metadata;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>The settings for creating internal topics, which come from the configuration of their coordinators. Stateless.</summary>
internal static class InternalTopicSettings
{
    /// <summary>The schema registry's topic. Unlike the others it is open to producers, because people restore a registry by producing into it.</summary>
    public const string Schemas = "_schemas";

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
                Config("cleanup.policy", "compact"),
                Config("compression.type", "producer"),
                Copied("segment.bytes", "offsets.topic.segment.bytes", configuration),
            ],
        },
        TopicName.TransactionState => new()
        {
            Name = name,
            NumPartitions = configuration.TransactionStateLogNumPartitions,
            ReplicationFactor = configuration.TransactionStateLogReplicationFactor,
            Configs =
            [
                Config("cleanup.policy", "compact"),
                Config("compression.type", "uncompressed"),
                Config("unclean.leader.election.enable", "false"),
                Config("min.insync.replicas", ConfigValue.Format(configuration.TransactionStateLogMinInSync)),
                Copied("segment.bytes", "transaction.state.log.segment.bytes", configuration),
            ],
        },
        TopicName.ShareGroupState => new()
        {
            Name = name,
            NumPartitions = (int)configuration.Value("share.coordinator.state.topic.num.partitions")!,
            ReplicationFactor = (short)configuration.Value("share.coordinator.state.topic.replication.factor")!,
            Configs =
            [
                Config("cleanup.policy", "delete"),
                Config("compression.type", "producer"),
                Config("retention.ms", "-1"),
                Copied("min.insync.replicas", "share.coordinator.state.topic.min.isr", configuration),
                Copied("segment.bytes", "share.coordinator.state.topic.segment.bytes", configuration),
            ],
        },
        Schemas when configuration.SchemaRegistryEnable => OfSchemas(configuration),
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
            Config("cleanup.policy", "compact"),
            Config("compression.type", "producer"),
            Config("unclean.leader.election.enable", "false"),
            Config("min.insync.replicas", configuration.OffsetsTopicReplicationFactor >= 3 ? "2" : "1"),
            Config("flush.messages", "1"),
            Config("max.message.bytes", "10485760"),
            Config("segment.bytes", "104857600"),
        ],
    };

    private static CreateTopicsRequest.CreatableTopicConfig Copied(string name, string brokerKey, BrokerConfiguration configuration) =>
        Config(name, ConfigValue.Format(configuration.Value(brokerKey)!));

    private static CreateTopicsRequest.CreatableTopicConfig Config(string name, string value) => new() { Name = name, Value = value };
}
