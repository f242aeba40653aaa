using System.Globalization;
using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Configuration;

/// <summary>The settings of <c>__remote_log_metadata</c>, from the keys of Apache Kafka's metadata manager; null if not set. Immutable.</summary>
internal sealed record RemoteMetadataSettings(int Partitions, short? ReplicationFactor, short? MinInSync, long RetentionMs)
{
    public const string PartitionsKey = "remote.log.metadata.topic.num.partitions";
    public const string ReplicationFactorKey = "remote.log.metadata.topic.replication.factor";

    private const int DefaultPartitions = 50;

    /// <summary>Without its own key the topic has as many replicas as the offsets.</summary>
    /// <exception cref="FormatException">A value is no number, or too small.</exception>
    public static RemoteMetadataSettings Of(BrokerConfiguration configuration)
    {
        string prefix = configuration.Get(TieredStorageConfigs.RemoteLogMetadataManagerImplPrefix);
        var keys = configuration.Unknown.Below(prefix);
        return new RemoteMetadataSettings(
            (int?)Number(PartitionsKey, 1, int.MaxValue) ?? DefaultPartitions,
            (short?)Number(ReplicationFactorKey, 1, short.MaxValue) ?? configuration.GetIfSet(GroupCoordinatorConfigs.OffsetsTopicReplicationFactor),
            (short?)Number("remote.log.metadata.topic.min.isr", 1, short.MaxValue),
            Number("remote.log.metadata.topic.retention.ms", -1, long.MaxValue) ?? -1);

        long? Number(string key, long min, long max)
        {
            if (!keys.TryGetValue(key, out string? text))
            {
                return null;
            }

            return long.TryParse(text, CultureInfo.InvariantCulture, out long value) && value >= min && value <= max
                ? value
                : throw new FormatException($"{prefix}{key} is {text}, but must be a number from {min} to {max}.");
        }
    }
}
