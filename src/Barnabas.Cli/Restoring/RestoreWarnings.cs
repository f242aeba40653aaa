using Barnabas.Broker.Backups;
using Barnabas.Broker.Topics;
using Barnabas.Metadata;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Cli.Restoring;

/// <summary>Says what a restore loses besides records. Pure.</summary>
internal static class RestoreWarnings
{
    /// <summary>A broker that stopped long before the others had handed its work over, so its age says nothing.</summary>
    public static long BackedUpAtMs(IReadOnlyList<Heartbeat> heartbeats)
    {
        long latest = heartbeats.Select(static beat => beat.WrittenAtMs).DefaultIfEmpty().Max();
        return heartbeats.Where(beat => RestoreRules.IsRecent(beat, latest))
            .Select(static beat => beat.BackedUpAtMs)
            .DefaultIfEmpty(-1)
            .Min();
    }

    public static IEnumerable<string> OfOtherHistories(RestoreFacts facts, IEnumerable<PartitionPlan> partitions) =>
        from partition in partitions
        let segments = facts.Stored.GetValueOrDefault((partition.Log.TopicId, partition.Log.Partition))?.Segments ?? []
        let count = segments.Count(one => one.EndOffset >= partition.Log.Start && partition.History.AgreedEnd(one) <= one.EndOffset)
        where count > 0
        select $"{partition.Report.Topic}-{partition.Log.Partition} has {RestoreText.Count(count, "segment")} with records that an "
            + "unclean election or an earlier restore gave up. Those do not come back.";

    public static IEnumerable<string> Of(RestoreFacts facts, ClusterBackup restored)
    {
        ClusterBackup old = facts.Cluster;
        foreach (string omitted in old.Omitted)
        {
            yield return $"The backup leaves out {omitted}.";
        }

        foreach (var (topic, shards) in new[] { (TopicName.ConsumerOffsets, facts.Offsets), (TopicName.ShareGroupState, facts.Queues) })
        {
            if (shards.Count(static shard => shard is null) is > 0 and int missing)
            {
                yield return $"{missing} of the {shards.Count} partitions of {topic} have no backup, "
                    + "so their groups lose their offsets.";
            }
        }

        if (old.Topics.SelectMany(static topic => topic.Partitions).Any(one => one.Replicas.All(facts.BrokersWithoutPositions.Contains)))
        {
            yield return $"The backup does not say where the logs of {RestoreText.Brokers(facts.BrokersWithoutPositions)} began and ended. "
                + "So deleted records may come back, and more may be lost than is counted.";
        }

        foreach (string key in facts.Superseded)
        {
            yield return $"{key} is from before the cluster lost records, as in an unclean election. It counts only for offsets "
                + "that have not been committed since, or if the later backup has no schema at all.";
        }

        if (UploadersWithoutBackup(facts) is [_, ..] uploaders)
        {
            yield return $"The store has segments of {RestoreText.Brokers(uploaders)}, but no backup from their time, so topics, "
                + "settings and offsets may be older than it seems. Apache Kafka writes no backup and ignores a restore: stop it first.";
        }

        if (facts.Schemas is null && old.Topics.Any(static topic => topic.Name == InternalTopicSettings.Schemas))
        {
            yield return $"{InternalTopicSettings.Schemas} has no backup, so all schemas are lost.";
        }

        if (old.Topics.Any(topic => topic.Partitions.Any(partition => partition.Replicas.Count > restored.Brokers.Count)))
        {
            yield return $"Some partitions get fewer replicas than they had, "
                + $"because the new cluster has {RestoreText.Count(restored.Brokers.Count, "broker")}.";
        }

        if (facts.IncompleteSegments > 0)
        {
            string segments = RestoreText.Count(facts.IncompleteSegments, "segment");
            yield return $"The restore ignores {segments} without a manifest, as an unfinished upload or deletion leaves.";
        }

        foreach (string key in facts.DamagedObjects)
        {
            yield return $"{key} is missing or cut short, so the restore ignores its segment. If you have a copy, put it back first.";
        }

        foreach (var (_, stored) in facts.Stored.OrderBy(static stored => stored.Key))
        {
            if (Rollback.Among(stored.Segments).MinBy(static one => (one.Offset, one.TimeMs)) is { } rollback)
            {
                RemoteSegment[] earlier = [.. stored.Segments.Where(rollback.GaveUp)];
                yield return $"{earlier[0].Partition} was uploaded twice from offset {rollback.Offset} on, with different records, and the "
                    + "restore mixes them. If the cluster was once put back from a file backup, first move away the objects of "
                    + $"the segments that it gave up: {string.Join(' ', earlier.Select(ObjectKeys.StemOf))}";
            }
        }

        foreach (string prefix in facts.UnknownPrefixes)
        {
            yield return $"{prefix} belongs to no tiered partition in the backup. "
                + "It was deleted, or is newer than the backup. Its objects stay in the store.";
        }
    }

    private static int[] UploadersWithoutBackup(RestoreFacts facts) =>
    [
        .. from segment in facts.Stored.Values.SelectMany(static stored => stored.Segments)
           group segment.EventTimestampMs by segment.BrokerId into uploads
           let beat = facts.Heartbeats.FirstOrDefault(beat => beat.BrokerId == uploads.Key)
           where facts.Cluster.Brokers.Contains(uploads.Key)
           where beat is null ? facts.BrokersWithoutPositions.Contains(uploads.Key) : !RestoreRules.IsRecent(beat, uploads.Max())
           orderby uploads.Key
           select uploads.Key,
    ];
}
