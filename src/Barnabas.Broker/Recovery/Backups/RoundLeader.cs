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
internal sealed record RoundResult(string? Flaw, string? Damage = null, bool HasMore = false);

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

    private readonly Random _random = node.NewRandom();
    private readonly Dictionary<string, IReadOnlyList<SavedLog>> _keptLogs = [];
    private int _pauseLimitMs = FirstPauseLimitMs;
    private Sweep? _sweep;
    private bool _isSweepUrgent;

    private long NowMs => node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public async Task<RoundResult> RunAsync(BackupStore backup)
    {
        PointList list = await ReadAsync(backup).ConfigureAwait(false);
        MetadataImage image = metadata.Known;
        var setup = new RoundSetup(backup.Id, list.Series, list.Latest.Round + 1, NowMs, ExcludedIn(image));
        var reports = new RoundReports(image.Cluster.Brokers.Where(static one => !one.Value.Fenced).Select(static one => one.Key));
        long token = _random.NextInt64();
        await AskAsync(reports, _ => new RoundQuery(RoundStep.Prepare, token) { Setup = setup, Consistent = AgeOf(list) })
            .ConfigureAwait(false);
        await MarkAsync(reports, token).ConfigureAwait(false);

        // Without a controller nobody is elected, and the backup matters most. A leader that is only cut off has older metadata.
        MetadataImage? confirmed = await metadata.LatestAsync().ConfigureAwait(false);
        image = confirmed ?? metadata.Known;
        reports.IsConfirmed = confirmed is not null;
        await tasks.Threads.Yield().ConfigureAwait(false);
        if (image.Topics.Partition(backup.Id, 0) is not { } first
            || (confirmed is null && image.Provenance.LastOffset < list.Latest.Cluster.MetadataOffset))
        {
            return new RoundResult("This broker's metadata is older than that of the last point, and no controller confirms it.");
        }

        var before = list.Latest.Logs.ToDictionary(static log => log.Key);
        await AskAsync(reports, broker => new RoundQuery(RoundStep.Save, token)
        {
            LimitMs = Math.Clamp((int)interval.TotalMilliseconds, MinSaveMs, MaxSaveMs),
            Logs = [.. reports.LedBy(broker).Where(before.ContainsKey).Select(key => before[key])],
            Outdated = [.. reports.OutdatedOf(broker, image.Topics)],
        }).ConfigureAwait(false);
        RestorePoint point = reports.ToPoint(setup, before, image.Topics, ClusterOf(image, first.LeaderEpoch));
        var packs = new PackStore(backup, list.Series, tasks.Stopping);
        list = await AddAsync(packs, list, point, reports).ConfigureAwait(false);
        if (!await stored.TryReplaceAsync(backup, list).ConfigureAwait(false))
        {
            return new RoundResult($"{backup.KeyOf(PointList.Name)} cannot be replaced. Check that the store honours If-Match.");
        }

        await AskAsync(reports, _ => new RoundQuery(RoundStep.Finish, token) { Consistent = AgeOf(list) }).ConfigureAwait(false);
        SweepIfDue(packs, list);
        return new RoundResult(point.Flaw, DamageOf(point, image.Topics), reports.HasMore);
    }

    private static string? DamageOf(RestorePoint point, TopicsImage topics) =>
        point.Logs.FirstOrDefault(static log => log.Copy.Gap is not null) is { Copy.Gap: { } gap } log
            ? $"The points lack records of {topics.Find(log.TopicId)!.Name}-{log.Partition} from offset {gap.Start} to {gap.End - 1}, which "
                + "are damaged on its leader, so a restore needs --accept-loss. That ends when a replica repairs them, or they are deleted."
            : null;

    private Guid[] ExcludedIn(MetadataImage image)
    {
        IReadOnlyList<string> patterns = node.Current.Value.Get(TieredStorageConfigs.RemoteStorageBackupExcludeTopics);
        return [.. from topic in image.Topics.ById.Values where SavedTopics.IsExcluded(topic.Name, patterns) orderby topic.Id select topic.Id];
    }

    private ClusterBackup ClusterOf(MetadataImage image, int epoch) => BackupContents.OfCluster(image, node.Identity.ClusterId, epoch) with
    {
        Version = BackupDocument.VersionWithPoints,
        DefaultRetention = SavedRetention.Of(node.Current.Value.TopicDefaults.Log),
    };

    private async Task<PointList> ReadAsync(BackupStore backup)
    {
        int epoch = metadata.Known.Topics.Partition(backup.Id, 0)?.LeaderEpoch ?? -1;
        var (list, finding) = await stored.ReadAsync(backup, epoch, NewList).ConfigureAwait(false);
        _isSweepUrgent |= finding == StoredList.Finding.PutBack;
        if (finding == StoredList.Finding.Replaced)
        {
            // Another leader takes the objects of this one's sweep for garbage.
            _sweep?.IsValid = false;
        }

        return _sweep is { IsValid: true, Result: { } swept } && swept.Round > list.SweptRound ? swept.ApplyTo(list) : list;
    }

    private PointAge? AgeOf(PointList list) => list.ConsistentAtMs is { } at ? new PointAge(at, Math.Max(0, NowMs - at)) : null;

    private PointList NewList() => new()
    {
        WriterEpoch = 0,
        Series = KafkaUuid.Create(_random),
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
            Flaw = "The first round has not ended.",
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
    private async Task<PointList> AddAsync(PackStore packs, PointList list, RestorePoint point, RoundReports reports)
    {
        long retentionMs = node.Current.Value.Get(TieredStorageConfigs.RemoteStorageBackupDeletedRetentionMs);
        List<KeptPoint> kept = [.. PointKeeping.Remaining(list, point, reports.HasLost, retentionMs)];
        foreach (var (reason, old) in PointKeeping.Added(list.Latest, point, reports.HasLost, retentionMs))
        {
            string name = PackStore.NewName(point.Round, "point", _random);
            await packs.PutAsync(name, old, BackupJson.Default.RestorePoint).ConfigureAwait(false);
            Guid[] deleted = reason == KeptFor.Deletion ? [.. old.Cluster.Topics.Select(static topic => topic.Id)] : [];
            kept.Add(new KeptPoint(name, reason, old.Round, old.TakenAtMs, point.TakenAtMs, deleted));
        }

        if (reports.Packs.Count > 0)
        {
            string index = await packs.PutIndexAsync(point.Round, reports.Packs, _random).ConfigureAwait(false);
            list = list with { Indexes = [.. list.Indexes, index], GrewAtMs = point.TakenAtMs };
        }

        await tasks.Threads.Yield().ConfigureAwait(false);
        return list with { WriterEpoch = point.WriterEpoch, Latest = point, Kept = kept, IntervalMs = (long)interval.TotalMilliseconds };
    }

    /// <summary>A sweep begins only from a list that this broker has written, and only when that has the last sweep's result.</summary>
    private void SweepIfDue(PackStore packs, PointList list)
    {
        long wanted = node.Configuration.Get(TieredStorageConfigs.RemoteStorageSweepIntervalMs) / list.IntervalMs;
        long last = Math.Max(list.SweptRound, _sweep is { IsValid: true } ? _sweep.Round : 0);
        bool isPending = _sweep is { Running.IsCompleted: false } || (_sweep is { IsValid: true, Result: not null } && last > list.SweptRound);
        if (isPending || (!_isSweepUrgent && list.Latest.Round - last < Math.Clamp(wanted, 2, MaxRoundsBetweenSweeps)))
        {
            return;
        }

        _isSweepUrgent = false;
        var sweep = new Sweep(list.Latest.Round);
        var sweeper = new PackSweeper(packs, list, _keptLogs, new Random(_random.Next()), tasks.Threads);
        _sweep = sweep;
        sweep.Running = tasks.RunAsync("sweeping the backup", async () =>
        {
            try
            {
                sweep.Result = await sweeper.CompactAsync().ConfigureAwait(false);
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
