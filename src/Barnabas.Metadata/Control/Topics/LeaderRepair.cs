using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Metadata.Znodes.Formats;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Reconciles partitions with the live brokers. In ZooKeeper mode, brokers come and go and tools add partitions without asking the controller, even while there
/// is none. So this works from the state, not from events. Stateless: the image is the state.
/// </summary>
internal sealed class LeaderRepair(PartitionRules rules)
{
    /// <param name="image">The current metadata.</param>
    /// <param name="topics">The topics to check.</param>
    /// <param name="hasRestarted">
    /// Whether a live broker has registered since it was last known to be in sync with a partition, so that it may have lost records.
    /// </param>
    /// <param name="isTakeover">Whether the previous controller may have stopped between starting a reassignment and bumping its leader epoch.</param>
    public List<VersionedRecord> Repair(MetadataImage image, IEnumerable<TopicImage> topics, Func<TopicImage, int, BrokerRegistration, bool> hasRestarted, bool isTakeover)
    {
        List<VersionedRecord> records = [];
        foreach (TopicImage topic in topics)
        {
            foreach (var (index, partition) in topic.Partitions.Index())
            {
                PartitionChange change = rules.Change(image, topic, index);
                bool isNew = partition.PartitionEpoch == TopicZnodes.NoEpoch;
                int[] alive = [.. (isNew ? partition.Replicas : partition.Isr).Where(id => partition.Replicas.Contains(id) && change.IsAcceptableLeader(id))];
                change.Isr = [.. alive.Where(id => isNew || !hasRestarted(topic, index, image.Cluster.Brokers[id]))];
                change.NeedsLeaderEpoch = isTakeover && !isNew && change.Assignment.IsUnderWay;
                if (change.Isr.IsEmpty && alive.Length > 0)
                {
                    // No replica is known to have every record. The last leader had the most, but may have lost its end.
                    change.Isr = [alive.Contains(partition.Leader) ? partition.Leader : alive[0]];
                    change.NeedsLeaderEpoch = true;
                    change.IsIsrForced = image.Cluster.Brokers[change.Isr[0]].MayHaveLostRecords;
                    if (partition.Replicas.Count(change.IsAcceptableLeader) > 1
                        || image.Cluster.Brokers[change.Isr[0]].HasAdmittedLoss(topic.Name, index))
                    {
                        change.DoubtLastInSync();
                    }
                }

                if (change.Build() is { } record)
                {
                    records.Add(record);
                }
            }
        }

        return records;
    }
}
