using Barnabas.Broker.Backups;
using Barnabas.Metadata;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Restoring;

/// <summary>One topic as a restore point has it. It only reads the store, so it needs no claim. Owned by one task.</summary>
internal sealed class TopicCopy
{
    private readonly RemoteSegments _segments;
    private readonly RestoreFacts _facts;
    private readonly PartitionPlan[] _partitions;
    private readonly CancellationToken _cancellation;

    private TopicCopy(RemoteSegments segments, RestoreFacts facts, CancellationToken cancellation)
    {
        _segments = segments;
        _facts = facts;
        _cancellation = cancellation;

        // A partition that comes from its segments alone must not begin below its log start.
        var positions = Point.Logs.Where(log => log.TopicId == Topic.Id).ToLookup(
            static log => log.Partition, static log => new SavedPosition(log.TopicId, log.Partition, 0, log.Copy.Start, log.Copy.End));
        _partitions =
        [
            .. Topic.Partitions.Select((_, index) => PartitionPlanner.Plan(facts, Topic, index, [.. positions[index]], committed: 0, nowMs: 0)),
        ];
    }

    public SavedTopic Topic => _facts.Cluster.Topics[0];

    public RestorePoint Point => _facts.Point!.Point;

    /// <summary>A sentence for each other point that has a topic of this name.</summary>
    public IReadOnlyList<string> Others { get; private init; } = [];

    /// <summary>The transactions that <see cref="ReadCommittedAsync"/> has left out because the store lacks their outcome.</summary>
    public IReadOnlyList<AbortReport> Undecided { get; private set; } = [];

    public IEnumerable<PartitionReport> Partitions => _partitions.Select(static partition => partition.Report);

    public IEnumerable<string> Damage => RestoreWarnings.OfDamage(_facts, _partitions, isCopy: true)
        .Concat(RestoreWarnings.OfMissingStarts(_facts.Cluster, _partitions.Select(static partition => partition.Log)));

    /// <inheritdoc cref="TopicSearch.FindAsync"/>
    public static async Task<TopicCopy> FindAsync(
        RemoteSegments segments, RestoreRequest request, string name, Guid? liveId, CancellationToken cancellation)
    {
        PointHistory history = await PointHistory.RequireAsync(segments.Store, request.From, cancellation).ConfigureAwait(false);
        var (chosen, others) = await new TopicSearch(history, request, name, cancellation).FindAsync(liveId).ConfigureAwait(false);
        SavedTopic topic = chosen.Point.Cluster.Topics.First(topic => topic.Name == name);
        var facts = new RestoreFacts(chosen.Point.Cluster with { Topics = [topic] }) { Id = history.Backup.Id, Point = chosen, IsCopy = true };
        string prefix = ObjectKeys.PrefixOf(name, topic.Id);
        facts = await new StoreSurvey(segments, cancellation).WithRecordsAsync(facts, [], prefix).ConfigureAwait(false);
        return new TopicCopy(segments, facts, cancellation) { Others = others };
    }

    /// <summary>Reads the offsets that groups had in the topic at the point. Their loss must not keep the records from coming back.</summary>
    public async Task<TopicGroups> ReadGroupsAsync()
    {
        SavedTopic[] topics = [.. Point.Cluster.Topics.Where(static topic => SavedTopics.HasPositions(topic.Name))];
        var facts = new RestoreFacts(Point.Cluster with { Topics = topics })
        {
            Id = _facts.Id,
            Offsets = ShardsOf(TopicName.ConsumerOffsets),
            Queues = ShardsOf(TopicName.ShareGroupState),
        };
        try
        {
            facts = await PointSurvey.AddAsync(facts, _facts.Point!, _segments.Store, _cancellation).ConfigureAwait(false);
            return new TopicGroups(OfTopic(facts.Offsets), OfTopic(facts.Queues), facts.Packs!.Damage);
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
        {
            return new TopicGroups([], [], [failure.Message]);
        }

        OffsetsBackup?[] ShardsOf(string name) => new OffsetsBackup?[Array.Find(topics, topic => topic.Name == name)?.Partitions.Count ?? 0];

        OffsetOfGroup[] OfTopic(IEnumerable<OffsetsBackup?> shards) =>
        [
            .. from saved in shards.SelectMany(static shard => shard?.Groups ?? []).OrderBy(static saved => saved.Group, StringComparer.Ordinal)
               where saved.TopicId == Topic.Id
               from offset in saved.Offsets
               join partition in Partitions on offset.Partition equals partition.Partition
               where offset.Offset >= 0
               select new OffsetOfGroup(saved.Group, offset.Partition, Math.Clamp(offset.Offset, partition.Start, partition.End), offset.Metadata),
        ];
    }

    /// <summary>Returns the batches that <c>read_committed</c> would, each partition's in order. The first may begin below the start.</summary>
    public async IAsyncEnumerable<(int Partition, ReadOnlyMemory<byte> Batch)> ReadCommittedAsync(Action<long, long> onProgress)
    {
        HashSet<(int, long)>? aborted = null;
        Dictionary<Writer, bool> isCommitted = [];
        long[] next = [.. Partitions.Select(static partition => partition.Start)];
        long total = Partitions.Sum(static partition => partition.End - partition.Start);
        long done = 0;
        await foreach (Batch batch in ReadAsync().ConfigureAwait(false))
        {
            if (batch.Attributes.IsControl)
            {
                isCommitted.Remove(batch.Producer);
            }
            else if (batch.Attributes.IsTransactional)
            {
                // A transaction may be larger than the memory, so its outcome is looked up in a pass of its own.
                aborted ??= await FindAbortedAsync().ConfigureAwait(false);
                isCommitted.TryAdd(batch.Producer, !aborted.Contains((batch.Partition, batch.Start)));
            }

            if (!batch.Attributes.IsControl && (!batch.Attributes.IsTransactional || isCommitted[batch.Producer]))
            {
                yield return (batch.Partition, batch.Bytes);
            }

            done += batch.End - next[batch.Partition];
            next[batch.Partition] = batch.End;
            onProgress(done, total);
        }
    }

    /// <summary>Names each transaction by its partition and its first offset.</summary>
    private async Task<HashSet<(int, long)>> FindAbortedAsync()
    {
        HashSet<(int, long)> aborted = [];
        Dictionary<Writer, long> open = [];
        await foreach (Batch batch in ReadAsync().ConfigureAwait(false))
        {
            if (batch.Attributes is { IsControl: false, IsTransactional: true })
            {
                open.TryAdd(batch.Producer, batch.Start);
            }
            else if (batch.Attributes.IsControl && open.Remove(batch.Producer, out long first)
                && !(TransactionMarker.TryRead(batch.Bytes, out var marker) && marker.IsCommit))
            {
                aborted.Add((batch.Partition, first));
            }
        }

        Undecided =
        [
            .. from one in open
               let partition = _partitions[one.Key.Partition]
               where one.Key.Stretch < partition.Report.Holes.Count || partition.Log.Packed?.Commits?.Contains(one.Key.Id) != true
               orderby one.Key.Partition, one.Value
               select new AbortReport(Topic.Name, one.Key.Partition, one.Key.Id, one.Value),
        ];
        aborted.UnionWith(Undecided.Select(static one => (one.Partition, one.FirstOffset)));
        return aborted;
    }

    private async IAsyncEnumerable<Batch> ReadAsync()
    {
        var scan = new SegmentScan(_segments, _cancellation);
        foreach (var (log, _, history, _, _) in _partitions.Where(static partition => partition.Log.After is not null))
        {
            long next = log.Start;
            foreach (var segment in _facts.Stored[(log.TopicId, log.Partition)].Segments)
            {
                long end = history.AgreedEnd(segment);
                if (end <= Math.Max(next, segment.StartOffset))
                {
                    continue;
                }

                await foreach (ReadOnlyMemory<byte> page in scan.ReadAsync(segment).ConfigureAwait(false))
                {
                    foreach (Batch batch in BatchesIn(log.Partition, page).Where(batch => batch.End > next && batch.End <= end))
                    {
                        yield return batch;
                    }
                }

                next = end;
            }
        }

        var reader = new PackReader(_segments.Store, _facts.Packs!.Source, _cancellation);
        await foreach (var (range, batches) in reader.ReadAsync(_facts.Packs.Copies).ConfigureAwait(false))
        {
            foreach (Batch batch in BatchesIn(range.Partition, batches))
            {
                yield return batch;
            }
        }
    }

    private IEnumerable<Batch> BatchesIn(int partition, ReadOnlyMemory<byte> batches) =>
        SavedBatches.Each(batches).Select(bytes => new Batch(partition, bytes, _partitions[partition].Report.Holes));

    /// <summary>
    /// A producer between two holes of a partition. A hole may have had an abort marker, so the records before it must not take the
    /// outcome of a later transaction.
    /// </summary>
    private readonly record struct Writer(int Partition, int Stretch, long Id);

    private readonly record struct Batch(int Partition, ReadOnlyMemory<byte> Bytes, IReadOnlyList<Hole> Holes)
    {
        public long Start => Header.BaseOffset;

        public long End => Header.NextOffset;

        public RecordBatchAttributes Attributes => Header.Attributes;

        public Writer Producer => new(Partition, HolesBefore(End), Header.ProducerId);

        private RecordBatchHeader Header => new(Bytes.Span);

        private int HolesBefore(long offset) => Holes.Count(hole => hole.End < offset);
    }
}
