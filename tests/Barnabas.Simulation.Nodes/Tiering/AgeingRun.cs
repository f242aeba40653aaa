using System.Text.Json;
using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Threading;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>
/// Five weeks of a backup with the default history and erasure interval. The logs are models, so that weeks take seconds. The rules
/// that keep points, the sweeps and the readers are the real ones. One run, for one task.
/// </summary>
internal sealed class AgeingRun
{
    private const long RoundMs = 10 * TimeSpan.MillisecondsPerMinute;
    private const int Day = (int)(TimeSpan.MillisecondsPerDay / RoundMs);
    private const int Week = 7 * Day;
    private const int RoundsPerSweep = 12;

    /// <summary>Between these rounds, the first topic has a mistyped retention. Thinning has reached them at the end of the week.</summary>
    private const int MistakeBegins = (3 * Week) - 130;
    private const int MistakeEnds = MistakeBegins + 40;

    private readonly SimulatedStore _store = new() { MaxPageSize = 10_000_000 };
    private readonly Queue<string> _newPacks = [];
    private readonly Dictionary<(long Log, long Offset), int> _uploads = [];
    private readonly Random _random;
    private readonly SweepSizes _sizes;
    private readonly BackupStore _backup;
    private readonly ClusterBackup _cluster;
    private readonly ModelLog[] _logs;
    private PointKeeping _keeping = new(Day * RoundMs, Week * RoundMs);
    private PointList _list;
    private PackSweeper? _sweeper;
    private int _indexReads;

    public AgeingRun(int seed)
    {
        _random = new Random(seed);

        // A round's pack has about 500 bytes. So the seeds join no new packs, about half of them, or all.
        _sizes = new SweepSizes(SmallPackBytes: seed % 3 * 500, SortedBytes: 16_000, IndexRanges: 600);
        _backup = new BackupStore(_store, Guid.AllBitsSet);
        SavedTopic[] topics = [.. Enumerable.Range(1, 8).Select(NewTopic)];
        _cluster = BackupContents.OfCluster(MetadataImage.Empty, "id", 0) with { Topics = topics };
        _logs = [.. Enumerable.Range(0, 2 * topics.Length).Select(number => new ModelLog(number, topics[number / 2], _random.Next(Week)))];
        _list = new PointList { WriterEpoch = 0, Series = Guid.AllBitsSet, Kept = [], Indexes = [], Latest = PointAt(0) };
        _store.Outcome = Watch;
    }

    /// <summary>The uploads for each written batch.</summary>
    public double MeanUploads => _uploads.Values.Average();

    /// <summary>The share of the batches that were uploaded more than twice.</summary>
    public double OftenUploaded => _uploads.Values.Average(static count => count > 2 ? 1.0 : 0.0);

    /// <summary>Returns the first broken promise, or null.</summary>
    public async Task<string?> RunAsync()
    {
        string? failure = null;
        for (int round = 1; round <= 5 * Week && failure is null; round++)
        {
            Array.ForEach(_logs, log => log.Advance(round, _random));
            await SaveAsync();
            failure = round % Day == 0 ? FindUnerased(round) : null;
            failure ??= round % Week == 0 ? await FindUnrestorableAsync() : null;
            failure ??= round == 3 * Week ? await FindUnjoinedAsync() : null;
        }

        return failure ?? await FindIdleReadsAsync();
    }

    private static SavedTopic NewTopic(int number)
    {
        Dictionary<string, string> settings = new() { ["retention.ms"] = $"{Week * RoundMs}" };
        return new SavedTopic($"topic-{number}", new Guid(number, 0, 0, new byte[8]), settings, [new([1], 0), new([1], 0)]);
    }

    private static IEnumerable<(long Log, long Offset)> BatchesIn(ReadOnlyMemory<byte> batches) => SavedBatches.Each(batches)
        .Select(static batch => (new RecordBatchHeader(batch.Span).ProducerId, new RecordBatchHeader(batch.Span).BaseOffset));

    private StoreOutcome Watch(StoreCall call, string key)
    {
        if (call == StoreCall.Put && key.EndsWith(".pack", StringComparison.Ordinal))
        {
            _newPacks.Enqueue(key);
        }

        _indexReads += call == StoreCall.Get && key.EndsWith(".index", StringComparison.Ordinal) ? 1 : 0;
        return StoreOutcome.Succeed;
    }

    private PackStore NewPackStore() => new(_backup, _list.Series, CancellationToken.None);

    private RestorePoint PointAt(long round) => new()
    {
        WriterEpoch = 0,
        Round = round,
        TakenAtMs = round * RoundMs,
        Cluster = _cluster,
        Logs = [.. _logs.Select(static log => new SavedLog(log.Topic.Id, log.Partition, new LogCopy(1, log.Start, log.Start, log.End)))],
        Excluded = [],
    };

    private async Task SaveAsync()
    {
        RestorePoint replaced = _list.Latest;
        RestorePoint point = PointAt(replaced.Round + 1);
        PackStore packs = NewPackStore();
        await using var writer = new PackWriter(packs, point.Round, _random);
        foreach (ModelLog log in _logs.Where(log => log.End > replaced.Logs[log.Number].Copy.End))
        {
            await writer.AddAsync(new PackRange(log.Topic.Id, log.Partition, 1, log.End - 1, log.End), log.LastBatch());
        }

        List<Pack> written = await writer.FinishAsync();
        string[] added = written.Count == 0 ? [] : [await packs.PutIndexAsync(point.Round, written, _random)];
        string name = PackStore.NewName(point.Round, "point", _random);
        await packs.PutAsync(name, replaced, BackupJson.Default.RestorePoint);
        _list = _list with { Kept = _keeping.After(_list, point, hasLost: false, name), Latest = point, Indexes = [.. _list.Indexes, .. added] };
        _keeping = _keeping.Following(replaced, _list);
        if (point.Round % RoundsPerSweep == 0)
        {
            await SweepAsync();
        }

        while (_newPacks.TryDequeue(out string? key))
        {
            foreach (var batch in BatchesIn(_store[key]))
            {
                _uploads[batch] = _uploads.GetValueOrDefault(batch) + 1;
            }
        }
    }

    private async Task SweepAsync()
    {
        _sweeper = new PackSweeper(NewPackStore(), _list, _sweeper?.Needs ?? new PointNeeds(), _random, Threads.System)
        {
            ErasesAll = _list.Latest.TakenAtMs - _list.ErasedAtMs >= Day * RoundMs,
            Known = _sweeper?.Summaries ?? new Dictionary<string, IndexSummary>(),
            Sizes = _sizes,
        };
        SweepResult? result = await _sweeper.CompactAsync();
        await _sweeper.DeleteGarbageAsync();
        _list = result!.ApplyTo(_list);
    }

    /// <summary>The manual's deadline is the history, an erasure interval and three sweeps.</summary>
    private string? FindUnerased(int round) => (
        from key in _store.Keys
        where key.EndsWith(".pack", StringComparison.Ordinal)
        from batch in BatchesIn(_store[key])
        where batch.Offset < _logs[batch.Log].StartAt(round - (2 * Day) - (3 * RoundsPerSweep))
        select $"In round {round}, {key} still has offset {batch.Offset} of log {batch.Log}.").FirstOrDefault();

    private async Task<string?> FindUnrestorableAsync()
    {
        var history = new PointHistory(_backup, _list, CancellationToken.None);
        var source = new PackSource(_backup.Id, _list.Series, _list.Indexes, Missing: []);
        foreach (KeptPoint kept in _list.Points)
        {
            RestorePoint point = await history.ReadAsync(kept);
            var copies = point.Logs.ToDictionary(static log => log.Key, static log => log.Copy);
            long[] next = [.. point.Logs.Select(static log => log.Copy.Start)];
            await foreach (var (_, batches) in new PackReader(_store, source, CancellationToken.None).ReadAsync(copies))
            {
                foreach (var (log, offset) in BatchesIn(batches))
                {
                    if (offset != next[log]++)
                    {
                        return $"Point {kept.Round} has offset {offset} of log {log} instead of {next[log] - 1}.";
                    }
                }
            }

            if (!next.SequenceEqual(point.Logs.Select(static log => log.Copy.End)))
            {
                return $"Point {kept.Round} ends early.";
            }
        }

        return null;
    }

    private async Task<string?> FindUnjoinedAsync()
    {
        _store[_backup.KeyOf(PointList.Name)] = JsonSerializer.SerializeToUtf8Bytes(_list, BackupJson.Default.PointList);
        var points = new PointHistory(_backup, _list, CancellationToken.None);
        TopicHistory history = await TopicHistory.SinceAsync(points, _logs[0].Topic.Name, (MistakeBegins - 1) * RoundMs, CancellationToken.None);
        TopicCopy copy = await TopicCopy.JoinAsync(new RemoteSegments(_store), history, undoesCompaction: false, CancellationToken.None);
        HashSet<(long, long)> restored = [];
        await foreach (var (_, batch) in copy.ReadCommittedAsync(static (_, _) => { }))
        {
            restored.UnionWith(BatchesIn(batch));
        }

        var lacking = from log in _logs[..2]
                      from offset in Enumerable.Range(0, (int)log.End)
                      where offset >= log.StartAt(MistakeBegins - 1) && !restored.Contains((log.Number, offset))
                      select $"The undo of the mistyped retention lacks offset {offset} of log {log.Number}.";
        return lacking.Concat(copy.Damage).FirstOrDefault();
    }

    /// <summary>For a day, points still expire. After that, only the erasure has a reason to read an index.</summary>
    private async Task<string?> FindIdleReadsAsync()
    {
        for (int round = 0; round < 2 * Day; round++)
        {
            _indexReads = 0;
            await SaveAsync();
            if (round > Day + RoundsPerSweep && _indexReads > 0 && !_sweeper!.ErasesAll)
            {
                return $"An idle sweep has read {_indexReads} of {_list.Indexes.Count} indexes.";
            }
        }

        return null;
    }

    /// <summary>A log that rolls once a week, at a time of its own, and loses each segment a week after that.</summary>
    private sealed class ModelLog(int number, SavedTopic topic, int phase)
    {
        private readonly List<long> _starts = [0];
        private long _rolledAt;

        public int Number => number;

        public SavedTopic Topic => topic;

        public int Partition => number % 2;

        public long Start => _starts[^1];

        public long End { get; private set; }

        public long StartAt(int round) => _starts[Math.Max(round, 0)];

        public void Advance(int round, Random random)
        {
            long start = number < 2 && round is >= MistakeBegins and < MistakeEnds ? End : Start;
            if (round % Week == phase)
            {
                start = Math.Max(start, _rolledAt);
                _rolledAt = End;
            }

            _starts.Add(start);
            End += random.Next(5) < 2 ? 1 : 0;
        }

        public byte[] LastBatch()
        {
            using var builder = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = End - 1, ProducerId = number });
            builder.Append(0, null, new byte[10]);
            return builder.ToArray();
        }
    }
}
