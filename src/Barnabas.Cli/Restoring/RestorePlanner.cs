using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Topics;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata;
using Barnabas.Schemas.Registry;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Cli.Restoring;

/// <summary>The plan, and the new cluster's first backup, from which it could be restored before it has written one itself.</summary>
/// <param name="Plan">Also has the metadata of the backup.</param>
/// <param name="Positions">Where the partitions begin and end.</param>
/// <param name="Offsets">For each partition of <c>__consumer_offsets</c>.</param>
/// <param name="Schemas">Null without <c>_schemas</c>.</param>
internal sealed record Restoration(RestorePlan Plan, PositionsBackup Positions, IReadOnlyList<OffsetsBackup> Offsets, SchemasBackup? Schemas);

/// <summary>Decides what a restored cluster starts with. Pure.</summary>
internal static class RestorePlanner
{
    /// <summary>The old cluster may have given out more ids after the backup, and its records have them.</summary>
    public const long ProducerIdGap = 1_000_000_000;

    /// <summary>Every broker's epoch is higher, so it replaces the first backup.</summary>
    private const long FirstWriter = -1;

    public static bool IsTiered(SavedTopic topic) =>
        topic.Settings.TryGetValue(TopicConfigs.RemoteStorageEnable.Name, out string? text) && bool.TryParse(text, out bool isTiered) && isTiered;

    public static Restoration Plan(RestoreFacts facts, RestoreTarget target)
    {
        // The coordinators create their topics again. Their old state would describe records that are lost.
        SavedTopic[] topics =
        [
            .. from topic in facts.Cluster.Topics
               where topic.Name is not (TopicName.TransactionState or TopicName.ShareGroupState)
               select topic.Name == RemoteMetadataRecords.Topic ? topic with { Id = target.MetadataTopicId } : topic,
        ];
        var partitions = PlanPartitions(facts, topics, target.NowMs);
        var byId = topics.ToDictionary(static topic => topic.Id);
        var (offsets, offsetReports) = PlanOffsets(facts, byId, partitions);
        var records = new Dictionary<(Guid TopicId, int Partition), List<PlannedRecord>>();

        SavedTopic catalog = byId[target.MetadataTopicId];
        var segments = facts.Stored.OrderBy(static stored => stored.Key).SelectMany(static stored => stored.Value.Segments);
        foreach (RemoteSegment segment in segments)
        {
            // Segments of other histories are recorded too. No reader uses them, and they expire with the rest.
            Into(catalog, RemoteMetadataRecords.PartitionOf(segment.Partition, catalog.Partitions.Count)).AddRange(InternalRecords.OfSegment(segment));
        }

        SavedTopic? groups = Array.Find(topics, static topic => topic.Name == TopicName.ConsumerOffsets);
        var byCoordinator = offsets.ToLookup(saved => CoordinatorPartition.Of(saved.Group, groups!.Partitions.Count));
        foreach (var shard in byCoordinator)
        {
            Into(groups!, shard.Key).AddRange(
                shard.SelectMany(saved => saved.Offsets.Select(offset => InternalRecords.OfOffset(saved.Group, byId[saved.TopicId], offset, target.NowMs))));
        }

        SavedTopic? schemas = Array.Find(topics, static topic => topic.Name == InternalTopicSettings.Schemas);
        RegistryState registry = RegistryState.Empty;
        if (schemas is not null)
        {
            (records[(schemas.Id, 0)], registry) = InternalRecords.OfSchemas(facts.Schemas?.Batches ?? []);
        }

        var logs = partitions.ToDictionary(
            static pair => pair.Key,
            pair => records.TryGetValue(pair.Key, out var own)
                ? pair.Value.Log with { Batches = InternalRecords.Pack(own, pair.Value.LeaderEpoch, target.NowMs) }
                : pair.Value.Log);
        PartitionPlan[] ofUsers = [.. partitions.Values.Where(partition => !IsOwn(partition.Report.Topic))];
        ClusterBackup cluster = PlanCluster(facts, target, topics, partitions);
        var plan = new RestorePlan
        {
            WriterEpoch = FirstWriter,
            OldClusterId = facts.Cluster.ClusterId,
            BackedUpAtMs = RestoreWarnings.BackedUpAtMs(facts.Heartbeats),
            Cluster = cluster,
            Logs = [.. logs.Values],
            Report = new RestoreReport
            {
                Partitions = [.. ofUsers.Select(static partition => partition.Report)],
                Aborted = [.. ofUsers.SelectMany(static partition => partition.Aborted)],
                Offsets = offsetReports,
                Schemas = registry.SchemaCount,
                Subjects = registry.SubjectCount,
                Warnings = [.. RestoreWarnings.Of(facts, cluster)],
            },
        };
        return new Restoration(
            plan,
            new PositionsBackup { WriterEpoch = FirstWriter, Positions = [.. ofUsers.Select(PositionOf)] },
            [.. Enumerable.Range(0, groups?.Partitions.Count ?? 0).Select(i => new OffsetsBackup { WriterEpoch = FirstWriter, Groups = [.. byCoordinator[i]] })],
            schemas is null ? null : new SchemasBackup { WriterEpoch = FirstWriter, Batches = [.. logs[(schemas.Id, 0)].Batches.SelectMany(static b => b)] });

        List<PlannedRecord> Into(SavedTopic topic, int partition)
        {
            records.TryAdd((topic.Id, partition), []);
            return records[(topic.Id, partition)];
        }
    }

    /// <summary>The restore writes these topics anew, from offset 0.</summary>
    private static bool IsOwn(string topic) => topic is TopicName.ConsumerOffsets or InternalTopicSettings.Schemas or RemoteMetadataRecords.Topic;

    private static SavedPosition PositionOf(PartitionPlan partition) =>
        new(partition.Log.TopicId, partition.Log.Partition, partition.LeaderEpoch, partition.Log.Start, partition.Log.LocalStart);

    private static OrderedDictionary<(Guid TopicId, int Partition), PartitionPlan> PlanPartitions(RestoreFacts facts, SavedTopic[] topics, long nowMs)
    {
        var positions = facts.Positions.ToLookup(static position => (position.TopicId, position.Partition));
        var committed = facts.Offsets.SelectMany(static shard => shard?.Groups ?? [])
            .SelectMany(static saved => saved.Offsets, static (saved, offset) => (Key: (saved.TopicId, offset.Partition), offset.Offset))
            .ToLookup(static pair => pair.Key, static pair => pair.Offset);
        OrderedDictionary<(Guid TopicId, int Partition), PartitionPlan> plans = [];
        foreach (SavedTopic topic in topics)
        {
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                var key = (topic.Id, index);
                SavedPosition[] known = IsOwn(topic.Name) ? [] : [.. positions[key]];

                // A client may commit any number. One far beyond the end is a mistake, which must not move the partition.
                long limit = known.Select(static position => position.End).DefaultIfEmpty().Max() + int.MaxValue;
                long highest = IsOwn(topic.Name) ? 0 : committed[key].Where(offset => offset <= limit).DefaultIfEmpty().Max();
                plans[key] = PartitionPlanner.Plan(topic, index, known, highest, facts.Stored.GetValueOrDefault(key), nowMs);
            }
        }

        return plans;
    }

    private static (List<SavedOffsets> Offsets, List<OffsetReport> Reports) PlanOffsets(
        RestoreFacts facts, Dictionary<Guid, SavedTopic> topics, OrderedDictionary<(Guid TopicId, int Partition), PartitionPlan> partitions)
    {
        List<SavedOffsets> offsets = [];
        List<OffsetReport> reports = [];
        var all = facts.Offsets.SelectMany(static shard => shard?.Groups ?? []).Where(saved => topics.ContainsKey(saved.TopicId));
        foreach (SavedOffsets saved in all.OrderBy(static saved => saved.Group, StringComparer.Ordinal))
        {
            List<SavedOffset> restored = [];
            foreach (SavedOffset offset in saved.Offsets)
            {
                if (partitions.TryGetValue((saved.TopicId, offset.Partition), out PartitionPlan? partition))
                {
                    restored.Add(Restore(offset, partition));
                    reports.Add(new OffsetReport(saved.Group, partition.Report.Topic, offset.Partition, offset.Offset, restored[^1].Offset));
                }
            }

            offsets.Add(saved with { Offsets = restored });
        }

        return (offsets, reports);
    }

    /// <summary>
    /// An offset outside the log would reset its consumer, perhaps past new records. With an epoch that the log does not have
    /// there, the consumer would report a truncation.
    /// </summary>
    private static SavedOffset Restore(SavedOffset offset, PartitionPlan partition)
    {
        // A negative offset says that there is none.
        long restored = offset.Offset < 0 ? offset.Offset : Math.Clamp(offset.Offset, partition.Log.Start, partition.Log.LocalStart);
        (long start, long end) = partition.History.RangeOf(offset.LeaderEpoch);
        bool keepsEpoch = restored == offset.Offset && start < restored && restored <= end;
        return offset with { Offset = restored, LeaderEpoch = keepsEpoch ? offset.LeaderEpoch : -1 };
    }

    private static ClusterBackup PlanCluster(
        RestoreFacts facts, RestoreTarget target, SavedTopic[] topics, OrderedDictionary<(Guid TopicId, int Partition), PartitionPlan> partitions)
    {
        int[] brokers = [.. (target.Brokers ?? facts.Cluster.Brokers).Distinct().Order()];
        var placement = new ReplicaPlacement(topics, brokers);
        var producers = facts.Stored.Values.SelectMany(static stored => stored.Producers);
        return facts.Cluster with
        {
            WriterEpoch = FirstWriter,
            ClusterId = target.ClusterId,
            Brokers = brokers,
            NextProducerId = ProducerIdGap + producers.Select(static producer => producer.ProducerId).Append(facts.Cluster.NextProducerId).Max(),
            Topics = [.. topics.Select(topic => topic with { Partitions = [.. topic.Partitions.Select((old, index) => Place(topic, index, old))] })],
            Omitted = [],
        };

        SavedPartition Place(SavedTopic topic, int index, SavedPartition old) => new(placement.Place(old.Replicas), partitions[(topic.Id, index)].LeaderEpoch);
    }
}
