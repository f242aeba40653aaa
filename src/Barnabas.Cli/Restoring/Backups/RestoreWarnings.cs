using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Topics;
using Barnabas.Metadata;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Says what a restore loses besides records. Pure.</summary>
internal static class RestoreWarnings
{
    public static string NoPoints => "The backup has no restore points, so it has only the closed segments of tiered topics, and "
        + $"transactions may be partial. Brokers make restore points if {TieredStorageConfigs.RemoteStorageBackupRecords.Name} is true.";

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
        where partition.Log.Packed is null
        let segments = facts.Stored.GetValueOrDefault((partition.Log.TopicId, partition.Log.Partition))?.Segments ?? []
        let count = segments.Count(one => one.EndOffset >= partition.Log.Start && partition.History.AgreedEnd(one) <= one.EndOffset)
        where count > 0
        select $"{partition.Report.Topic}-{partition.Log.Partition} has {Wording.Count(count, "segment")} with records that an "
            + "unclean election or an earlier restore discarded. Those records are not restored.";

    /// <summary>A restored cluster reads the segments in place. In a copy of a topic, a hole is only a gap in the offsets.</summary>
    public static IEnumerable<string> OfDamage(RestoreFacts facts, IEnumerable<PartitionPlan> partitions, bool isCopy = false) =>
    [
        .. from key in facts.DamagedObjects
           where MayBeNeeded(key, partitions)
           select $"{key} is missing or cut short, so the restore ignores its segment. If you have a copy, put it back first.",
        .. from partition in partitions
           from hole in partition.Report.Holes
           where hole.End <= partition.Log.LocalStart
           let effect = isCopy
               ? "skip them."
               : $"stop there. To give up the records before the hole, delete them up to offset {hole.End}."
           select $"{partition.Report.Topic}-{partition.Log.Partition} has no segment for offsets {hole}, and consumers {effect}",
        .. facts.Packs?.Damage ?? [],
    ];

    public static IEnumerable<string> OfMissingStarts(ClusterBackup cluster, IEnumerable<PlannedLog> logs) =>
        from log in logs
        where log.Start > log.Packed?.Start
        join topic in cluster.Topics on log.TopicId equals topic.Id
        select $"{topic.Name}-{log.Partition} lacks the segments for offsets {new Hole(log.Packed!.Start, log.Start)}. "
            + "The cluster has deleted the segments since the restore point, or the object store has lost them.";

    public static IEnumerable<string> OfOffline(ChosenPoint chosen) =>
        from log in chosen.Offline
        let state = log.Copy is null ? "was never saved" : $"is saved only as of {RestoreWords.Time(log.Copy.AsOfMs)}"
        select $"{log.Name} has no leader at this restore point, and {state}. Later writes to it are missing, even parts of transactions.";

    public static IEnumerable<string> OfPoints(RestoreFacts facts)
    {
        if (facts.Point is not var (list, point, takesAll))
        {
            yield return NoPoints;
            yield break;
        }

        foreach (string offline in OfOffline(facts.Point))
        {
            yield return offline;
        }

        if (!facts.Point.IsUsable)
        {
            yield return $"Transactions may be partial, and a group's offsets may be ahead of the records that its application wrote. {point.Flaw}".TrimEnd();
        }

        if (facts.Point.Rewinds)
        {
            yield return $"Topics and settings go back to restore point {point.Round} too. ACLs, quotas and users are the newest.";
        }
        else if (list.Latest.Round > point.Round)
        {
            yield return $"--point {ChosenPoint.Latest} has records up to {RestoreWords.Time(list.Latest.TakenAtMs)}, "
                + $"but may have partial transactions. {list.Latest.Flaw}".TrimEnd();
        }
        else if (!facts.Point.IsConsistent && list.ConsistentAtMs is { } time)
        {
            yield return $"--point {list.LastConsistent?.Round ?? point.Round}, from {RestoreWords.Time(time)}, is consistent.";
        }

        foreach (KeptPoint kept in list.Kept.Where(kept => kept is { IsWhole: true, PrecedesLoss: true } && kept.Round != point.Round))
        {
            yield return $"--point {kept.Round}, from {RestoreWords.Time(kept.TakenAtMs)}, has records that the cluster lost "
                + "afterwards, as in an unclean election or a start on empty disks.";
        }

        foreach (SavedTopic topic in facts.Cluster.Topics.IntersectBy(point.Excluded, static topic => topic.Id))
        {
            yield return $"{topic.Name} is excluded from the backup, so it gets only its tiered segments, if it has any."
                + (list.Kept.Any(kept => kept.Topics.Contains(topic.Id)) ? " --topic can restore the records from before the exclusion." : "");
        }
    }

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

        bool hasAll = facts.Point?.IsUsable == true;
        var partitions = old.Topics.SelectMany(static topic => topic.Partitions);
        if (!hasAll && partitions.Any(one => one.Replicas.All(facts.BrokersWithoutPositions.Contains)))
        {
            yield return $"The backup does not say where the logs of {RestoreWords.Brokers(facts.BrokersWithoutPositions)} began and ended. "
                + "So deleted records may come back, and more may be lost than is counted.";
        }

        foreach (string key in hasAll ? [] : facts.Superseded)
        {
            yield return $"{key} is from before the cluster lost records, as in an unclean election. "
                + "The restore uses that object only for offsets "
                + "that have not been committed since, or if the later backup has no schema at all.";
        }

        if (!hasAll && UploadersWithoutBackup(facts) is [_, ..] uploaders)
        {
            yield return $"The store has segments of {RestoreWords.Brokers(uploaders)}, but no backup from their time, so topics, "
                + "settings and offsets may be older than the records. If those brokers run Apache Kafka, stop them first: "
                + "they write no backup and ignore a restore.";
        }

        if (facts.Schemas is null && old.Topics.Any(static topic => topic.Name == InternalTopicSettings.Schemas))
        {
            yield return $"{InternalTopicSettings.Schemas} has no backup, so all schemas are lost.";
        }

        if (old.Topics.Any(topic => topic.Partitions.Any(partition => partition.Replicas.Count > restored.Brokers.Count)))
        {
            yield return $"Some partitions get fewer replicas than they had, "
                + $"because the new cluster has {Wording.Count(restored.Brokers.Count, "broker")}.";
        }

        if (facts.IncompleteSegments > 0)
        {
            string segments = Wording.Count(facts.IncompleteSegments, "segment");
            yield return $"The restore ignores {segments} without a manifest. An unfinished upload or deletion leaves such objects behind.";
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
                + "The partition was deleted, or is newer than the backup. Its objects stay in the store.";
        }
    }

    /// <summary>
    /// A manifest whose upload was given up can still arrive after its segment has been deleted. Only a point says where a log
    /// begins and ends, and so proves that nothing of it is missing. No segment is read for the offsets that packs cover.
    /// </summary>
    private static bool MayBeNeeded(string damaged, IEnumerable<PartitionPlan> partitions) =>
        !ObjectKeys.TryParse(damaged, out SegmentKey key) || !partitions.Any(
            one => (one.Log.TopicId, one.Log.Partition) == (key.Partition.TopicId, key.Partition.Partition)
                && one.Log.Packed is { } copy
                && (key.StartOffset >= copy.From
                    || (one.Log.Start == copy.Start && one.Report.Holes.All(hole => hole.Start >= copy.From))));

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
