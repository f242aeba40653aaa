using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// In ZooKeeper mode, the logs of replicas that the metadata does not assign to this broker. A znode can be deleted by mistake, so a log is deleted only when
/// the controller orders it. Used by the metadata loop only.
/// </summary>
internal sealed partial class RetainedLogs(int brokerId, LogManager logs, ILogger logger)
{
    private readonly HashSet<TopicPartition> _ordered = [];

    /// <summary>Exempts a log from retention and compaction.</summary>
    public static void Freeze(PartitionLog log) =>
        log.UpdateConfig(log.Config with { CleanupPolicy = CleanupPolicy.Delete, RetentionMs = -1, RetentionBytes = -1, IsProvisional = true });

    /// <summary>Keeps a log that was found at startup. Its settings are unknown, so neither retention nor compaction may touch it.</summary>
    public void Keep(PartitionLog log)
    {
        Freeze(log);
        LogKept(log.TopicPartition, log.DirectoryPath);
    }

    /// <summary>Deletes a log on the controller's order. Apache Kafka's controller sends that before the reassignment ends.</summary>
    public void Delete(TopicPartition id, TopicsImage topics)
    {
        if (topics.Partition(id.Topic, id.Partition) is not { } partition || !partition.Replicas.Contains(brokerId))
        {
            logs.Delete(id);
        }
        else if (partition.RemovingReplicas.Contains(brokerId))
        {
            _ordered.Add(id);
        }
    }

    /// <summary>Drops the orders for replicas that are to stay after all, or have been assigned again.</summary>
    public void ForgetOutdatedOrders(TopicsImage topics) =>
        _ordered.RemoveWhere(id => topics.Partition(id.Topic, id.Partition)?.RemovingReplicas.Contains(brokerId) == false);

    /// <summary>Whether to delete a replica that has just left the metadata: if that was ordered already, or the metadata comes from a KRaft quorum.</summary>
    public bool TakeOrder(TopicPartition id, MetadataImage image) => _ordered.Remove(id) || image.Features.Migration == MigrationState.DualWrite;

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Partition} is not assigned to this broker. Unless its topic is being deleted, its files stay in {Directory}")]
    private partial void LogKept(TopicPartition partition, string directory);
}
