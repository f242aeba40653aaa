using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// Makes the metadata with which a survivor continues. Its copy may be outdated, so it must not decide who has a partition's
/// records: every broker counts as crashed, and the elections compare the logs. Pure.
/// </summary>
internal static class RecoveredMetadata
{
    /// <param name="image">The survivor's metadata.</param>
    /// <param name="lost">The voters that are given up.</param>
    public static IEnumerable<VersionedRecord> Of(MetadataImage image, IReadOnlyCollection<int> lost)
    {
        // The lost records may have given out further producer ids.
        var producerIds = new ProducerIdsImage(Math.Max(image.ProducerIds.NextProducerId, 0) + RestorePlanner.ProducerIdGap);
        int epoch = PartitionPlanner.EpochGap
            + (image.Topics.ById.Values.SelectMany(static topic => topic.Partitions).Max(static partition => (int?)partition.LeaderEpoch) ?? 0);
        foreach (VersionedRecord record in ImageWriter.Write(image with { ProducerIds = producerIds }))
        {
            // The writer makes these two kinds anew, so the image does not change.
            if (record.Message is RegisterBrokerRecord broker)
            {
                broker.Fenced = true;
            }
            else if (record.Message is PartitionRecord partition)
            {
                partition.LeaderEpoch = epoch;
                Doubt(partition, image.Features.IsElrEnabled, lost);
            }

            yield return record;
        }

        yield return ClusterSetting(Candidates.RecoveredEpochKey, $"{epoch}");

        // The lost records may have raised a retention, or changed a cleanup policy. Only the operator can know.
        yield return ClusterSetting(LogsConfigs.LogCleanupPaused.Name, "true");
    }

    /// <summary>The partitions whose complete replicas were all on these nodes.</summary>
    public static IEnumerable<PartitionAtRisk> AtRisk(MetadataImage image, IReadOnlyCollection<int> lost) =>
        from topic in image.Topics.ById.Values.OrderBy(static topic => topic.Name, StringComparer.Ordinal)
        from partition in topic.Partitions.Index()
        let complete = partition.Item.Isr.Concat(partition.Item.EligibleLeaderReplicas)
        where complete.All(lost.Contains)
        select new PartitionAtRisk(topic.Name, partition.Index, [.. partition.Item.Replicas.Except(lost)]);

    private static VersionedRecord ClusterSetting(string key, string value) =>
        new(new ConfigRecord { ResourceType = (sbyte)ConfigResourceType.Broker, ResourceName = "", Name = key, Value = value }, 0);

    private static void Doubt(PartitionRecord partition, bool hasElr, IReadOnlyCollection<int> lost)
    {
        // An election never gives up the last leader's disk, so a complete replica that is not lost takes that place.
        int[] complete = [partition.Leader, .. partition.Isr, .. partition.EligibleLeaderReplicas ?? []];
        int[] known = [.. complete.Except(lost), .. complete, .. partition.LastKnownElr ?? [], .. partition.Replicas];
        int lastLeader = known.First(partition.Replicas.Contains);
        partition.Leader = PartitionRegistration.NoLeader;
        partition.PartitionEpoch += PartitionPlanner.EpochGap;
        partition.EligibleLeaderReplicas = null;
        if (hasElr)
        {
            partition.Isr = [];
            partition.LastKnownElr = [lastLeader];
        }
        else
        {
            partition.Isr = [lastLeader];
            partition.LeaderRecoveryState = PartitionRegistration.Recovering;
        }
    }
}

/// <param name="Topic">The topic's name.</param>
/// <param name="Partition">The partition's index.</param>
/// <param name="OtherReplicas">Those on the remaining nodes, none of which is known to be complete.</param>
internal sealed record PartitionAtRisk(string Topic, int Partition, int[] OtherReplicas);
