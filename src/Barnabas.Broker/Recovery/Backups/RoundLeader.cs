using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Tiering;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Backups;

/// <summary>What a round has achieved.</summary>
/// <param name="Flaw">Why it gave no consistent point.</param>
/// <param name="Damage">Names records that the point lacks, because they are damaged in the cluster.</param>
/// <param name="HasMore">Whether it has left records for lack of time.</param>
internal sealed record RoundResult(string? Flaw, string? Damage = null, bool HasMore = false)
{
    /// <summary>Whether the point is consistent, except perhaps for offline partitions.</summary>
    public bool IsUsable { get; init; }

    /// <summary>Null if the round has written none.</summary>
    public PointList? List { get; init; }

    /// <inheritdoc cref="RoundReports.Shortfalls"/>
    public IReadOnlyDictionary<Guid, string> Shortfalls { get; init; } = new Dictionary<Guid, string>();
}

/// <summary>
/// Leads the rounds on the broker that leads <c>__remote_log_metadata-0</c>. Each continues from the <see cref="PointList"/>
/// in the store and replaces it conditionally, so a failure or a second leader needs no repair. Owned by one task.
/// </summary>
internal sealed class RoundLeader(
    NodeContext node,
    RoundLinks links,
    MetadataBarrier metadata,
    StoredList stored,
    TieringProblems problems,
    TimeSpan interval,
    NodeTasks tasks)
{
    private const int FirstPauseLimitMs = 250;
    private const int MinSaveMs = 10_000;
    private const int MaxSaveMs = 60_000;
    private const int MaxRoundsBetweenSweeps = 60;
    private const int MaxMsBetweenRecoveries = 300_000;

    /// <summary>A new copy uploads the whole log, so compacted records are erased less often than expired ones.</summary>
    private const int ErasuresPerRenewal = 7;

    private readonly Random _random = node.NewRandom();
    private PointNeeds _needs = new();
    private IReadOnlyDictionary<string, IndexSummary> _summaries = new Dictionary<string, IndexSummary>();
    private IReadOnlyList<SavedLog> _unthinned = [];
    private long? _recoveredAt;
    private int _pauseLimitMs = FirstPauseLimitMs;
    private Sweep? _sweep;
    private bool _isSweepUrgent;

    private long NowMs => node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    private long ErasureIntervalMs => node.Configuration.Get(TieredStorageConfigs.RemoteStorageSweepIntervalMs);

    private long RoundsPerErasure => ErasureIntervalMs / (long)interval.TotalMilliseconds;

    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public async Task<RoundResult> RunAsync(BackupStore backup)
    {
        PointList list = await ReadAsync(backup).ConfigureAwait(false);
        MetadataImage image = metadata.Known;
        var setup = new RoundSetup(backup.Id, list.Series, list.Latest.Round + 1, NowMs, ExcludedIn(image))
        {
            RenewsBefore = list.Latest.Round - (ErasuresPerRenewal * Math.Max(RoundsPerErasure, 2)),
        };
        var reports = new RoundReports(image.Cluster.Brokers.Where(static one => !one.Value.Fenced).Select(static one => one.Key), image);
        long token = _random.NextInt64();
        await AskAsync(reports, _ => new RoundQuery(RoundStep.Prepare, token) { Setup = setup, Consistent = AgeOf(list) })
            .ConfigureAwait(false);
        await MarkAsync(reports, token).ConfigureAwait(false);

        // Without a controller nobody is elected, and the backup matters most. A leader that is only cut off has older metadata.
        MetadataImage? confirmed = await metadata.LatestAsync().ConfigureAwait(false);
        image = confirmed ?? metadata.Known;
        long markedAtMs = NowMs;
        reports.IsConfirmed = confirmed is not null;
        await tasks.Threads.Yield().ConfigureAwait(false);
        if (image.Topics.Partition(backup.Id, 0) is not { } first
            || (confirmed is null && image.Provenance.LastOffset < list.Latest.Cluster.MetadataOffset))
        {
            return new RoundResult("This broker's metadata is older than the metadata in the last restore point, "
                + "and no controller has confirmed that it is current.");
        }

        var before = list.Latest.Logs.ToDictionary(static log => log.Key);
        await AskAsync(reports, broker => new RoundQuery(RoundStep.Save, token)
        {
            LimitMs = Math.Clamp((int)interval.TotalMilliseconds, MinSaveMs, MaxSaveMs),
            Logs = [.. reports.LedBy(broker).Where(before.ContainsKey).Select(key => before[key])],
            Outdated = [.. reports.OutdatedOf(broker, image.Topics)],
        }).ConfigureAwait(false);
        RestorePoint point = reports.ToPoint(setup, before, image.Topics, ClusterOf(image, first.LeaderEpoch));
        RestorePoint replaced = list.Latest;
        PointKeeping keeping = PointKeeping.Of(node.Current.Value, list.HasDefaultHistory) with { Unthinned = _unthinned };
        list = await AddAsync(backup, list, point with { MarkedAtMs = markedAtMs }, keeping, reports).ConfigureAwait(false);
        if (!await stored.TryReplaceAsync(backup, list).ConfigureAwait(false))
        {
            return new RoundResult($"{backup.KeyOf(PointList.Name)} cannot be replaced. Check that the store honours If-Match.");
        }

        _unthinned = keeping.Following(replaced, list).Unthinned;
        await AskAsync(reports, _ => new RoundQuery(RoundStep.Finish, token) { Consistent = AgeOf(list), Bytes = list.Bytes })
            .ConfigureAwait(false);
        SweepIfDue(new PackStore(backup, list.Series, tasks.Stopping), list);
        return new RoundResult(point.Flaw, DamageOf(point, image.Topics), reports.HasMore)
        {
            IsUsable = point.Grade != PointGrade.Flawed,
            List = list,
            Shortfalls = reports.Shortfalls,
        };
    }

    /// <summary>Called while rounds fail, because stores have no common error for being full.</summary>
    public async Task RecoverSpaceAsync(BackupStore backup)
    {
        if (_recoveredAt is { } last && node.Time.GetElapsedTime(last).TotalMilliseconds < Math.Min(ErasureIntervalMs, MaxMsBetweenRecoveries))
        {
            return;
        }

        _recoveredAt = node.Time.GetTimestamp();
        try
        {
            // After a recovery of the quorum, the metadata may lack a topic that nobody has deleted.
            if (await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, tasks.Stopping).ConfigureAwait(false) is not { } list
                || await metadata.LatestAsync().ConfigureAwait(false) is not { } image
                || image.Provenance.LastOffset < list.Latest.Cluster.MetadataOffset
                || node.Current.IsCleanupPaused)
            {
                return;
            }

            var packs = new PackStore(backup, list.Series, tasks.Stopping);
            var keeping = PointKeeping.Of(node.Current.Value, list.HasDefaultHistory);
            var saved = image.Topics.ById.Keys.Except(ExcludedIn(image));
            _isSweepUrgent |= await SpaceRecovery.RunAsync(packs, list, keeping, saved, NowMs).ConfigureAwait(false) > 0;
        }
        catch (ObjectStoreException failure)
        {
            // The sweep after the next round ends the report.
            tasks.Stopping.ThrowIfCancellationRequested();
            _isSweepUrgent = true;
            problems.OnFailed(TieringWork.BackupSweep, partition: null, failure);
        }
    }

    private static string? DamageOf(RestorePoint point, TopicsImage topics) =>
        point.Logs.FirstOrDefault(static log => log.Copy.Gap is not null) is { Copy.Gap: { } gap } log
            ? $"The restore points lack records of {topics.Find(log.TopicId)!.Name}-{log.Partition} from offset {gap.Start} to "
                + $"{gap.End - 1}, which "
                + "are damaged on its leader, so a restore needs --accept-loss. This lasts until another replica repairs the "
                + "records, or until they are deleted."
            : null;

    private Guid[] ExcludedIn(MetadataImage image)
    {
        IReadOnlyList<string> patterns = node.Current.Value.Get(TieredStorageConfigs.RemoteStorageBackupExcludeTopics);
        return [.. from topic in image.Topics.ById.Values where SavedTopics.IsExcluded(topic.Name, patterns) orderby topic.Id select topic.Id];
    }

    private ClusterBackup ClusterOf(MetadataImage image, int epoch) =>
        BackupContents.OfCluster(image, node.Identity.ClusterId, epoch, node.Current.Value) with { Version = BackupDocument.VersionWithPoints };

    private async Task<PointList> ReadAsync(BackupStore backup)
    {
        int epoch = metadata.Known.Topics.Partition(backup.Id, 0)?.LeaderEpoch ?? -1;
        var (list, finding) = await stored.ReadAsync(backup, epoch, NewList).ConfigureAwait(false);
        _isSweepUrgent |= finding == StoredList.Finding.PutBack;
        if (finding == StoredList.Finding.Replaced)
        {
            // Another leader takes the objects of this one's sweep for garbage.
            _sweep?.IsValid = false;
            _isSweepUrgent |= list.Bytes is null;
            _unthinned = [];
        }

        return _sweep is { IsValid: true, Result: { } swept } && swept.Round > list.SweptRound ? swept.ApplyTo(list) : list;
    }

    private PointAge? AgeOf(PointList list) => list.LastUsable?.TakenAtMs is { } at ? new PointAge(at, Math.Max(0, NowMs - at)) : null;

    private PointList NewList() => new()
    {
        WriterEpoch = 0,
        Series = KafkaUuid.Create(_random),
        HasDefaultHistory = true,
        Bytes = 0,
        Kept = [],
        Indexes = [],
        Latest = new RestorePoint
        {
            WriterEpoch = 0,
            Round = 0,
            TakenAtMs = NowMs,
            Cluster = ClusterOf(metadata.Known, 0),
            Logs = [],
            Excluded = [],
            Flaw = "The first backup is still in progress.",
        },
    };

    /// <summary>Brokers that are far apart need a longer limit, or they would never have a consistent point.</summary>
    private async Task MarkAsync(RoundReports reports, long token)
    {
        for (RoundStep step = RoundStep.HoldCommits; step <= RoundStep.ReleaseCommits; step++)
        {
            var query = new RoundQuery(step, token) { LimitMs = _pauseLimitMs };
            await AskAsync(reports, _ => query).ConfigureAwait(false);
        }

        int next = reports.HasTimedOut ? 2 * _pauseLimitMs : 9 * _pauseLimitMs / 10;
        _pauseLimitMs = Math.Clamp(next, FirstPauseLimitMs, (int)RoundMember.MaxPause.TotalMilliseconds);
    }

    private async Task AskAsync(RoundReports reports, Func<int, RoundQuery> queryFor)
    {
        var asked = from broker in reports.Members let query = queryFor(broker) select (broker, query.Step, links.AskAsync(broker, query));
        foreach (var (broker, step, reply) in asked.ToList())
        {
            reports.Add(broker, step, await reply.ConfigureAwait(false));
        }
    }

    /// <summary>Writes the objects that the next list names, and returns that list.</summary>
    private async Task<PointList> AddAsync(BackupStore backup, PointList list, RestorePoint point, PointKeeping keeping, RoundReports reports)
    {
        var packs = new PackStore(backup, list.Series, tasks.Stopping);
        string name = PackStore.NewName(point.Round, "point", _random);
        List<KeptPoint> kept = keeping.After(list, point, reports.HasLost, name);
        if (kept.Where(one => one.Name == name).MaxBy(static one => one.IsWhole) is { } added)
        {
            // A restore takes the newest credentials, so replaced ones need not stay in the store.
            RestorePoint last = added.Narrow(list.Latest) with { Cluster = list.Latest.Cluster with { Credentials = null } };
            await packs.PutAsync(name, last, BackupJson.Default.RestorePoint, mayCompress: true).ConfigureAwait(false);
        }

        if (reports.Packs.Count > 0)
        {
            string index = await packs.PutIndexAsync(point.Round, reports.Packs, _random).ConfigureAwait(false);
            list = list with { Indexes = [.. list.Indexes, index], GrewAtMs = point.TakenAtMs };
        }

        await tasks.Threads.Yield().ConfigureAwait(false);
        return list with
        {
            WriterEpoch = point.WriterEpoch,
            Latest = point,
            Kept = kept,
            Held = HeldOffsets.After(list, point),
            HistoryMs = keeping.HistoryMs,
            IntervalMs = (long)interval.TotalMilliseconds,
            Bytes = list.Bytes + packs.WrittenBytes + reports.Packs.Sum(static pack => (long)pack.Size),
        };
    }

    /// <summary>A sweep begins only from a list that this broker has written, and only when that has the last sweep's result.</summary>
    private void SweepIfDue(PackStore packs, PointList list)
    {
        long last = Math.Max(list.SweptRound, _sweep is { IsValid: true } ? _sweep.Round : 0);
        bool isPending = _sweep is { Running.IsCompleted: false } || (_sweep is { IsValid: true, Result: not null } && last > list.SweptRound);
        if (isPending || (!_isSweepUrgent && list.Latest.Round - last < Math.Clamp(RoundsPerErasure, 2, MaxRoundsBetweenSweeps)))
        {
            return;
        }

        _isSweepUrgent = false;
        var sweep = new Sweep(list.Latest.Round);
        var sweeper = new PackSweeper(packs, list, _needs, new Random(_random.Next()), tasks.Threads)
        {
            ErasesAll = Math.Abs(list.Latest.TakenAtMs - list.ErasedAtMs) >= ErasureIntervalMs,
            Known = _summaries,
        };
        _sweep = sweep;
        sweep.Running = tasks.RunAsync("sweeping the backup", async () =>
        {
            try
            {
                sweep.Result = await sweeper.CompactAsync().ConfigureAwait(false);
                _needs = sweeper.Needs;
                _summaries = sweeper.Summaries;
                await sweeper.DeleteGarbageAsync().ConfigureAwait(false);
                problems.OnSucceeded(TieringWork.BackupSweep, partition: null);
            }
            catch (ObjectStoreException failure)
            {
                tasks.Stopping.ThrowIfCancellationRequested();
                problems.OnFailed(TieringWork.BackupSweep, partition: null, failure);
            }
        });
    }

    private sealed class Sweep(long round)
    {
        public long Round => round;

        public Task Running { get; set; } = Task.CompletedTask;

        public bool IsValid { get; set; } = true;

        /// <summary>Set by the sweep's own task.</summary>
        public SweepResult? Result
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }
    }
}
