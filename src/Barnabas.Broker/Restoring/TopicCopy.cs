using Barnabas.Broker.Backups;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Layout;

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
        _partitions = [.. Topic.Partitions.Select((_, index) => PartitionPlanner.Plan(facts, Topic, index, [], committed: 0, nowMs: 0))];
    }

    public SavedTopic Topic => _facts.Cluster.Topics[0];

    public RestorePoint Point => _facts.Point!.Point;

    /// <summary>The other points that have a topic of this name.</summary>
    public IReadOnlyList<(long Round, long TakenAtMs)> Others { get; private init; } = [];

    public IEnumerable<PartitionReport> Partitions => _partitions.Select(static partition => partition.Report);

    public IEnumerable<string> Damage => RestoreWarnings.OfDamage(_facts, _partitions)
        .Concat(RestoreWarnings.OfMissingStarts(_facts.Cluster, _partitions.Select(static partition => partition.Log)));

    /// <summary>Takes the topic that was deleted last, because a client may have created another of its name since.</summary>
    /// <exception cref="RestoreException">The backup has no such topic.</exception>
    public static async Task<TopicCopy> FindAsync(RemoteSegments segments, RestoreRequest request, string name, CancellationToken cancellation)
    {
        Guid id = request.From
            ?? (await StoreClaims.ReadAsync(segments.Store, cancellation).ConfigureAwait(false))?.Owner.MetadataTopicId
            ?? throw new RestoreException($"No cluster owns {segments.Store.Location}. Check the bucket and the prefix, or add --from.");
        var backup = new BackupStore(segments.Store, id);
        PointList list = await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation).ConfigureAwait(false)
            ?? throw new RestoreException(RestoreWarnings.NoPoints);
        var packs = new PackStore(backup, list.Series, cancellation);
        List<(RestorePoint Point, bool IsDeleted)> points = [(Only(list.Latest, name), false)];
        foreach (KeptPoint kept in list.Kept)
        {
            points.Add((Only(await packs.ReadPointAsync(kept).ConfigureAwait(false), name), kept.Reason == KeptFor.Deletion));
        }

        RestorePoint[] found = [.. from one in points where one.Point.Logs.Count > 0 orderby !one.IsDeleted, -one.Point.Round select one.Point];
        RestorePoint point = Array.Find(found, point => request.Point is null || request.Point == NameOf(point, request.Point))
            ?? throw new RestoreException(
                $"{(request.Point is null ? "The backup" : $"Point {request.Point}")} has no records of a topic {name}. "
                + "It is internal or excluded, did not exist at any point, or was deleted too long ago.");
        var facts = new RestoreFacts(point.Cluster) { Id = id, Point = new ChosenPoint(list, point, TakesAll: point.Flaw is not null) };
        string prefix = ObjectKeys.PrefixOf(name, point.Cluster.Topics[0].Id);
        facts = await new StoreSurvey(segments, cancellation).WithRecordsAsync(facts, [], prefix).ConfigureAwait(false);
        return new TopicCopy(segments, facts, cancellation)
        {
            Others = [.. found.Where(other => other.Round != point.Round).Select(static other => (other.Round, other.TakenAtMs)).Distinct()],
        };

        string NameOf(RestorePoint point, string wish) => wish == ChosenPoint.Latest && point.Round == list.Latest.Round ? wish : $"{point.Round}";
    }

    /// <summary>Returns the batches that <c>read_committed</c> would, each partition's in order. The first may begin below the start.</summary>
    public async IAsyncEnumerable<(int Partition, ReadOnlyMemory<byte> Batch)> ReadCommittedAsync(Action<long, long> onProgress)
    {
        HashSet<(int, long)>? aborted = null;
        Dictionary<(int, long), bool> isCommitted = [];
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
                isCommitted.TryAdd(batch.Producer, !aborted.Contains((batch.Partition, batch.End)));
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

    private static RestorePoint Only(RestorePoint point, string name)
    {
        SavedTopic[] topics = [.. point.Cluster.Topics.Where(topic => topic.Name == name && !SavedTopics.HasState(name))];
        SavedLog[] logs = [.. point.Logs.Where(log => topics is [var topic] && log.TopicId == topic.Id)];
        return point with { Cluster = point.Cluster with { Topics = topics }, Logs = logs };
    }

    /// <summary>Names each transaction by its partition and the end of its first batch.</summary>
    private async Task<HashSet<(int, long)>> FindAbortedAsync()
    {
        HashSet<(int, long)> aborted = [];
        Dictionary<(int Partition, long Id), long> open = [];
        await foreach (Batch batch in ReadAsync().ConfigureAwait(false))
        {
            if (batch.Attributes is { IsControl: false, IsTransactional: true })
            {
                open.TryAdd(batch.Producer, batch.End);
            }
            else if (batch.Attributes.IsControl && open.Remove(batch.Producer, out long first)
                && !(TransactionMarker.TryRead(batch.Bytes, out var marker) && marker.IsCommit))
            {
                aborted.Add((batch.Partition, first));
            }
        }

        aborted.UnionWith(
            from one in open
            where _partitions[one.Key.Partition].Log.Packed?.Commits?.Contains(one.Key.Id) != true
            select (one.Key.Partition, one.Value));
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
                    foreach (Batch batch in Batch.In(log.Partition, page).Where(batch => batch.End > next && batch.End <= end))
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
            foreach (Batch batch in Batch.In(range.Partition, batches))
            {
                yield return batch;
            }
        }
    }

    private readonly record struct Batch(int Partition, ReadOnlyMemory<byte> Bytes)
    {
        public long End => Header.NextOffset;

        public RecordBatchAttributes Attributes => Header.Attributes;

        public (int Partition, long Id) Producer => (Partition, Header.ProducerId);

        private RecordBatchHeader Header => new(Bytes.Span);

        public static IEnumerable<Batch> In(int partition, ReadOnlyMemory<byte> batches) =>
            SavedBatches.Each(batches).Select(bytes => new Batch(partition, bytes));
    }
}
