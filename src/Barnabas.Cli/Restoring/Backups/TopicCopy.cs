using Barnabas.Broker.Backups;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// One topic as a restore point has it, or as several have it together. It only reads the store, so it needs no claim. Owned by
/// one task.
/// </summary>
internal sealed class TopicCopy
{
    private readonly RemoteSegments _segments;
    private readonly CopyLayer[] _layers;
    private readonly CancellationToken _cancellation;

    private TopicCopy(RemoteSegments segments, CopyLayer[] layers, CancellationToken cancellation)
    {
        _segments = segments;
        _layers = layers;
        _cancellation = cancellation;
    }

    /// <summary>As the last point has it.</summary>
    public required SavedTopic Topic { get; init; }

    public required IReadOnlyList<PartitionReport> Partitions { get; init; }

    /// <summary>The last of the points.</summary>
    public RestorePoint Point => Facts.Point!.Point;

    /// <summary>A sentence for each other point that has a topic of this name.</summary>
    public IReadOnlyList<string> Others { get; private init; } = [];

    /// <summary>The points that have been joined; null for the copy of one point.</summary>
    public TopicHistory? Joined { get; private init; }

    /// <summary>The offsets that were deleted before any of the joined points had them. They are not <see cref="Damage"/>.</summary>
    public IEnumerable<(int Partition, Hole Hole)> Gaps =>
        from partition in Partitions
        from hole in partition.Holes
        where Facts.Point!.Gaps.Any(gap => gap.Key == (Topic.Id, partition.Partition) && hole.IsWithin(gap.Hole))
        select (partition.Partition, hole);

    /// <summary>The transactions that <see cref="ReadCommittedAsync"/> has left out because the store lacks their outcome.</summary>
    public IReadOnlyList<AbortReport> Undecided { get; private set; } = [];

    public IEnumerable<string> Damage => _layers.SelectMany(static layer => layer.Damage).Union(Joined?.Unreadable ?? []);

    /// <summary>An estimate of the records' size, which counts whole segments and packed ranges.</summary>
    public long Bytes => _layers.Sum(static layer => layer.PackedBytes)
        + Facts.Stored.Values.SelectMany(static log => log.Segments).Sum(static segment => (long)segment.SizeInBytes);

    private RestoreFacts Facts => _layers[^1].Facts;

    /// <inheritdoc cref="TopicSearch.FindAsync"/>
    public static async Task<TopicCopy> FindAsync(
        RemoteSegments segments, RestoreRequest request, string name, Guid? liveId, CancellationToken cancellation)
    {
        PointHistory history = await PointHistory.RequireAsync(segments.Store, request.From, cancellation).ConfigureAwait(false);
        var (chosen, others) = await new TopicSearch(history, request, name, cancellation).FindAsync(liveId).ConfigureAwait(false);
        SavedTopic topic = chosen.Point.Cluster.Topics.First(topic => topic.Name == name);
        var survey = new StoreSurvey(segments, cancellation);
        CopyLayer layer = await CopyLayer.ReadAsync(survey, history.Backup.Id, chosen, topic, limits: null).ConfigureAwait(false);
        return new TopicCopy(segments, [layer], cancellation) { Topic = topic, Partitions = [.. layer.Reports], Others = others };
    }

    /// <summary>Collects all offsets that the points of a history have. The groups' offsets are those of its last point.</summary>
    /// <param name="segments">The store.</param>
    /// <param name="history">The points.</param>
    /// <param name="undoesCompaction">Whether to take each offset from the earliest point that has it, instead of the latest.</param>
    /// <param name="cancellation">Also ends the reads of the copy.</param>
    public static async Task<TopicCopy> JoinAsync(
        RemoteSegments segments, TopicHistory history, bool undoesCompaction, CancellationToken cancellation)
    {
        SavedTopic topic = history.States[^1].Topic;
        RestorePoint last = TopicSearch.Only(await history.Points.ReadAsync(history.States[^1].Kept).ConfigureAwait(false), topic.Id);
        JoinedLog[] logs = [.. topic.Partitions.Select((_, index) => JoinedLog.Of(history.States, index, undoesCompaction))];
        List<((Guid, int) Key, Hole Hole)> gaps = [.. logs.SelectMany((log, index) => log.Gaps.Select(gap => ((topic.Id, index), gap)))];

        // Earlier points may need segments although the topic is no longer tiered.
        SavedTopic tiered = history.States.Select(static state => state.Topic).LastOrDefault(SavedTopics.IsTiered, topic);
        SavedTopic surveyed = topic with { Settings = tiered.Settings };
        var survey = new StoreSurvey(segments, cancellation);
        List<CopyLayer> layers = [];
        for (int depth = logs.Max(static log => log.Depth) - 1; depth >= 0; depth--)
        {
            SavedLog[] pieces = [.. logs.Select((log, index) => new SavedLog(topic.Id, index, log.PieceAt(depth)))];
            RestorePoint point = last with { Logs = [.. last.Logs.Where(log => log.TopicId != topic.Id), .. pieces] };
            var chosen = new ChosenPoint(history.Points.List, point, TakesAll: false) { Gaps = gaps };
            long[] limits = [.. logs.Select(log => log.LimitAt(depth))];
            layers.Add(await CopyLayer.ReadAsync(survey, history.Points.Backup.Id, chosen, surveyed, limits).ConfigureAwait(false));
        }

        return new TopicCopy(segments, [.. layers], cancellation)
        {
            Topic = topic,
            Partitions = [.. logs.Select((_, index) => CopyLayer.Combine(layers, index))],
            Joined = history,
        };
    }

    /// <summary>Reads the offsets that groups had in the topic at the point. Their loss must not keep the records from coming back.</summary>
    public async Task<TopicGroups> ReadGroupsAsync()
    {
        TopicGroups last = await ReadGroupsAsync(earlier: null).ConfigureAwait(false);

        // A round during the topic's deletion may already lack the offsets.
        return Point.Flaw is not null && Joined?.States.LastOrDefault(static state => state.Kept.IsUsable) is { } usable
            ? (await ReadGroupsAsync(usable.Kept).ConfigureAwait(false)).FollowedBy(last, static _ => 0)
            : last;
    }

    /// <summary>Reads the groups' offsets at one of the joined points, or else at the last point.</summary>
    public async Task<TopicGroups> ReadGroupsAsync(KeptPoint? earlier)
    {
        try
        {
            ChosenPoint chosen = earlier is null
                ? Facts.Point!
                : new ChosenPoint(Joined!.Points.List, await Joined.Points.ReadAsync(earlier).ConfigureAwait(false), TakesAll: false);
            RestoreFacts facts = await PointSurvey.ReadOffsetsAsync(Facts.Id, chosen, _segments.Store, _cancellation).ConfigureAwait(false);
            return new TopicGroups(OfTopic(facts.Offsets), OfTopic(facts.Queues), facts.Packs!.Damage);
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
        {
            return new TopicGroups([], [], [failure.Message]);
        }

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
    /// <param name="onProgress">Gets how many offsets are done, and how many there are.</param>
    /// <param name="onSkipped">Gets the partition and the number of offsets of each marker and aborted batch.</param>
    public async IAsyncEnumerable<(int Partition, ReadOnlyMemory<byte> Batch)> ReadCommittedAsync(
        Action<long, long> onProgress, Action<int, long>? onSkipped = null)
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
            else
            {
                onSkipped?.Invoke(batch.Partition, batch.End - batch.Start);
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
               where one.Key.Stretch < Partitions[one.Key.Partition].Holes.Count || !_layers[^1].Commits(one.Key.Partition, one.Key.Id)
               orderby one.Key.Partition, one.Value
               select new AbortReport(Topic.Name, one.Key.Partition, one.Key.Id, one.Value),
        ];
        aborted.UnionWith(Undecided.Select(static one => (one.Partition, one.FirstOffset)));
        return aborted;
    }

    private async IAsyncEnumerable<Batch> ReadAsync()
    {
        foreach (CopyLayer layer in _layers)
        {
            await foreach (var (partition, bytes) in layer.ReadAsync(_segments, _cancellation).ConfigureAwait(false))
            {
                yield return new Batch(partition, bytes, Partitions[partition].Holes);
            }
        }
    }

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
