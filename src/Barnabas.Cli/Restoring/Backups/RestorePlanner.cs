using Barnabas.Broker.Backups;
using Barnabas.Broker.Topics;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata;
using Barnabas.Schemas.Registry;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>The plan, and the new cluster's first backup, which counts until the cluster has written one itself.</summary>
/// <param name="Plan">Also has the metadata of the backup.</param>
/// <param name="Positions">Where the partitions begin and end.</param>
/// <param name="Offsets">For each partition of <c>__consumer_offsets</c>.</param>
/// <param name="Queues">For each partition of <c>__share_group_state</c>.</param>
/// <param name="Schemas">Null without <c>_schemas</c>.</param>
internal sealed record Restoration(
    RestorePlan Plan,
    PositionsBackup Positions,
    IReadOnlyList<OffsetsBackup> Offsets,
    IReadOnlyList<OffsetsBackup> Queues,
    SchemasBackup? Schemas);

/// <summary>Decides what a restored cluster starts with. <see cref="Plan"/> is pure; an instance holds its steps' results.</summary>
internal sealed class RestorePlanner
{
    /// <summary>The old cluster may have given out more ids after the backup, and its records have them.</summary>
    public const long ProducerIdGap = 1_000_000_000;

    /// <summary>Every broker's epoch is higher, so it replaces the first backup.</summary>
    private const long FirstWriter = -1;

    private readonly RestoreFacts _facts;
    private readonly RestoreTarget _target;
    private readonly OrderedDictionary<Guid, SavedTopic> _topics = [];
    private readonly OrderedDictionary<(Guid TopicId, int Partition), PartitionPlan> _partitions = [];
    private readonly List<OffsetReport> _offsetReports = [];

    private RestorePlanner(RestoreFacts facts, RestoreTarget target)
    {
        _facts = facts;
        _target = target;

        // The transaction coordinator creates its topic again. Its old state would describe records that are lost.
        foreach (SavedTopic topic in facts.Cluster.Topics.Where(static topic => topic.Name != TopicName.TransactionState))
        {
            Guid id = topic.Name == RemoteMetadataRecords.Topic ? target.MetadataTopicId : topic.Id;
            _topics[id] = topic with { Id = id };
        }
    }

    private IEnumerable<SavedOffsets> OldOffsets => _facts.Offsets.SelectMany(static shard => shard?.Groups ?? []);

    public static bool IsTiered(SavedTopic topic) => SavedTopics.IsTiered(topic);

    public static Restoration Plan(RestoreFacts facts, RestoreTarget target) => new RestorePlanner(facts, target).Run();

    /// <summary>The restore writes these topics anew, from offset 0.</summary>
    private static bool IsOwn(string topic) => SavedTopics.HasState(topic) || topic == RemoteMetadataRecords.Topic;

    private static SavedPosition PositionOf(PartitionPlan partition) =>
        new(partition.Log.TopicId, partition.Log.Partition, partition.LeaderEpoch, partition.Log.Start, partition.Log.End);

    /// <summary>
    /// An offset outside the log would reset its consumer, perhaps past new records. With an epoch that the log does not have
    /// there, the consumer would report a truncation.
    /// </summary>
    private static SavedOffset Restore(SavedOffset offset, PartitionPlan partition)
    {
        // A negative offset says that there is none.
        long restored = offset.Offset < 0 ? offset.Offset : Math.Clamp(offset.Offset, partition.Log.Start, partition.Log.End);
        (long start, long end) = partition.History.RangeOf(offset.LeaderEpoch);
        bool keepsEpoch = restored == offset.Offset && start < restored && restored <= end;

        // New records get the offsets beyond the log's end, and must not count as settled.
        SavedRange[] settled =
        [
            .. (offset.Settled ?? [])
                .Select(range => new SavedRange(Math.Max(range.First, restored), Math.Min(range.Last, partition.Log.End - 1)))
                .Where(range => restored >= 0 && range.First <= range.Last),
        ];
        return offset with
        {
            Offset = restored,
            LeaderEpoch = keepsEpoch ? offset.LeaderEpoch : -1,
            Settled = settled.Length > 0 ? settled : null,
        };
    }

    private Restoration Run()
    {
        PlanPartitions();
        PlanCatalog();
        OffsetsBackup[] queues = PlanQueues();
        OffsetsBackup[] offsets = PlanOffsets(queues);
        (SchemasBackup? schemas, RegistryState registry) = PlanSchemas();
        ClusterBackup cluster = PlanCluster();
        PartitionPlan[] ofUsers = [.. _partitions.Values.Where(static partition => !IsOwn(partition.Report.Topic))];
        string[] damage = [.. RestoreWarnings.OfDamage(_facts, ofUsers)];
        var plan = new RestorePlan
        {
            WriterEpoch = FirstWriter,
            Version = _facts.Packs is null ? BackupDocument.FirstVersion : BackupDocument.VersionWithPoints,
            Source = _facts.Id,
            OldClusterId = _facts.Cluster.ClusterId,
            BackedUpAtMs = _facts.Point is { TakesAll: false } chosen ? chosen.Point.TakenAtMs : RestoreWarnings.BackedUpAtMs(_facts.Heartbeats),
            MadeAtMs = _target.NowMs,
            Point = _facts.Point?.Name,
            Packs = _facts.Packs?.Source,
            Cluster = cluster,
            Logs = [.. _partitions.Values.Select(static partition => partition.Log)],
            Report = new RestoreReport
            {
                Partitions = [.. ofUsers.Select(static partition => partition.Report)],
                Aborted = [.. ofUsers.SelectMany(static partition => partition.Aborted)],
                Offsets = _offsetReports,
                Schemas = registry.SchemaCount,
                Subjects = registry.SubjectCount,
                Warnings = [.. RestoreWarnings.Of(_facts, cluster), .. RestoreWarnings.OfOtherHistories(_facts, ofUsers)],
                Damage = damage,
                IsConsistent = _facts.Point?.IsConsistent == true && damage is [],
                IsUsable = _facts.Point?.IsUsable == true && damage is [],
            },
        };
        var positions = new PositionsBackup { WriterEpoch = FirstWriter, Positions = [.. ofUsers.Select(PositionOf)] };
        return new Restoration(plan, positions, offsets, queues, schemas);
    }

    private void PlanPartitions()
    {
        var positions = _facts.Positions.ToLookup(static position => (position.TopicId, position.Partition));
        var committed = OldOffsets.Concat(_facts.Queues.SelectMany(static shard => shard?.Groups ?? []))
            .SelectMany(static saved => saved.Offsets, static (saved, offset) => (Key: (saved.TopicId, offset.Partition), offset.Offset))
            .ToLookup(static pair => pair.Key, static pair => pair.Offset);
        foreach (SavedTopic topic in _topics.Values)
        {
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                var key = (topic.Id, index);
                SavedPosition[] known = IsOwn(topic.Name) ? [] : [.. positions[key]];

                // A client may commit any number. One far beyond the end is a mistake, which must not move the partition.
                long limit = known.Select(static position => position.End).DefaultIfEmpty().Max() + int.MaxValue;
                long highest = IsOwn(topic.Name) ? 0 : committed[key].Where(offset => offset <= limit).DefaultIfEmpty().Max();
                _partitions[key] = PartitionPlanner.Plan(_facts, topic, index, known, highest, _target.NowMs);
            }
        }
    }

    /// <summary>Segments of other histories are recorded too. No reader uses them, and they expire with the rest.</summary>
    private void PlanCatalog()
    {
        SavedTopic catalog = _topics[_target.MetadataTopicId];

        // In the order of their uploads, which Apache Kafka needs: see NestedSegments.
        var segments = _facts.Stored.OrderBy(static stored => stored.Key)
            .SelectMany(static stored => stored.Value.Segments.OrderBy(static segment => segment.EndOffset));
        foreach (var shard in segments.GroupBy(segment => RemoteMetadataRecords.PartitionOf(segment.Partition, catalog.Partitions.Count)))
        {
            Fill(catalog, shard.Key, shard.SelectMany(segment => InternalRecords.OfSegment(segment, IsFinished(segment))));
        }
    }

    /// <summary>A leader may continue after any finished segment, so those that the restore gives up stay unfinished.</summary>
    private bool IsFinished(RemoteSegment segment)
    {
        var key = (segment.Partition.TopicId, segment.Partition.Partition);
        return _facts.Stored[key].Last is { } last
            && (_partitions[key].Log.Packed is not { } copy || segment.EndOffset < copy.From || segment.StartOffset < last.StartOffset);
    }

    /// <summary>The topic keeps its number of partitions, so each share partition stays in its shard.</summary>
    private OffsetsBackup[] PlanQueues()
    {
        if (Find(TopicName.ShareGroupState) is not { } topic)
        {
            return [];
        }

        // A deleted share group may have left state behind, and a consumer group may have taken its id.
        HashSet<string> taken = [.. OldOffsets.Select(static saved => saved.Group)];
        var shards = new OffsetsBackup[_facts.Queues.Count];
        for (int index = 0; index < shards.Length; index++)
        {
            var kept = from saved in _facts.Queues[index]?.Groups ?? []
                       where _topics.ContainsKey(saved.TopicId) && !taken.Contains(saved.Group)
                       select Restore(saved);
            shards[index] = new OffsetsBackup { WriterEpoch = FirstWriter, Groups = [.. kept] };
            var records = from saved in shards[index].Groups
                          from start in saved.Offsets
                          let key = new SharePartitionKey(saved.Group, saved.TopicId, start.Partition)
                          select InternalRecords.OfSharePartition(key, start, _target.NowMs);
            Fill(topic, index, records);
        }

        return shards;
    }

    private OffsetsBackup[] PlanOffsets(OffsetsBackup[] queues)
    {
        if (Find(TopicName.ConsumerOffsets) is not { } topic)
        {
            return [];
        }

        var byCoordinator = OldOffsets.Where(saved => _topics.ContainsKey(saved.TopicId))
            .OrderBy(static saved => saved.Group, StringComparer.Ordinal)
            .Select(Restore)
            .ToLookup(saved => CoordinatorPartition.Of(saved.Group, topic.Partitions.Count));
        var shareGroups = queues.SelectMany(static shard => shard.Groups)
            .GroupBy(static saved => saved.Group)
            .ToLookup(starts => CoordinatorPartition.Of(starts.Key, topic.Partitions.Count));
        var shards = new OffsetsBackup[topic.Partitions.Count];
        for (int index = 0; index < shards.Length; index++)
        {
            shards[index] = new OffsetsBackup { WriterEpoch = FirstWriter, Groups = [.. byCoordinator[index]] };
            var records = from saved in byCoordinator[index]
                          from offset in saved.Offsets
                          select InternalRecords.OfOffset(saved.Group, _topics[saved.TopicId], offset, _target.NowMs);
            var ofQueues = shareGroups[index].SelectMany(
                starts => InternalRecords.OfShareGroup(starts.Key, starts, id => _topics[id].Name));
            Fill(topic, index, records.Concat(ofQueues));
        }

        return shards;
    }

    private SavedOffsets Restore(SavedOffsets saved)
    {
        List<SavedOffset> offsets = [];
        foreach (SavedOffset offset in saved.Offsets)
        {
            if (_partitions.TryGetValue((saved.TopicId, offset.Partition), out PartitionPlan? partition))
            {
                SavedOffset restored = Restore(offset, partition);
                offsets.Add(restored);
                _offsetReports.Add(new OffsetReport(saved.Group, partition.Report.Topic, offset.Partition, offset.Offset, restored.Offset));
            }
        }

        return saved with { Offsets = offsets };
    }

    private (SchemasBackup? Backup, RegistryState Registry) PlanSchemas()
    {
        if (Find(InternalTopicSettings.Schemas) is not { } topic)
        {
            return (null, RegistryState.Empty);
        }

        var (records, registry) = InternalRecords.OfSchemas(_facts.Schemas?.Batches ?? []);
        Fill(topic, 0, records);
        byte[] batches = [.. _partitions[(topic.Id, 0)].Log.Batches.SelectMany(static batch => batch)];
        return (new SchemasBackup { WriterEpoch = FirstWriter, Batches = batches }, registry);
    }

    private ClusterBackup PlanCluster()
    {
        ClusterBackup old = _facts.Cluster;
        int[] brokers = [.. (_target.Brokers ?? old.Brokers).Distinct().Order()];
        var placement = new ReplicaPlacement(_topics.Values, brokers);
        var producerIds = _facts.Stored.Values.SelectMany(static stored => stored.Producers).Select(static producer => producer.ProducerId);
        return old with
        {
            WriterEpoch = FirstWriter,
            ClusterId = _target.ClusterId,
            Brokers = brokers,
            NextProducerId = producerIds.Append(old.NextProducerId).Max() + ProducerIdGap,
            Topics = [.. _topics.Values.Select(topic => topic with { Partitions = [.. Place(topic)] })],
            Omitted = [],
        };

        IEnumerable<SavedPartition> Place(SavedTopic topic) => topic.Partitions.Select(
            (partition, index) => new SavedPartition(placement.Place(partition.Replicas), _partitions[(topic.Id, index)].LeaderEpoch));
    }

    private SavedTopic? Find(string name) => _topics.Values.FirstOrDefault(topic => topic.Name == name);

    private void Fill(SavedTopic topic, int index, IEnumerable<PlannedRecord> records)
    {
        PartitionPlan partition = _partitions[(topic.Id, index)];
        List<byte[]> batches = InternalRecords.Pack(records, partition.LeaderEpoch, _target.NowMs);
        _partitions[(topic.Id, index)] = partition with { Log = partition.Log with { Batches = batches } };
    }
}
