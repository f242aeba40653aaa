using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Tiering;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Leads the rounds on the broker that leads <c>__remote_log_metadata-0</c>. Each continues from the <see cref="PointList"/>
/// in the store and replaces it conditionally, so a failure or a second leader needs no repair. Owned by one task.
/// </summary>
internal sealed class RoundLeader(
    NodeContext node, RoundLinks links, MetadataBarrier metadata, TieringProblems problems, TimeSpan interval, NodeTasks tasks)
{
    private const int FirstPauseLimitMs = 250;
    private const int MinSaveMs = 10_000;
    private const int MaxSaveMs = 60_000;
    private const int MaxRoundsBetweenSweeps = 60;

    private readonly Random _random = node.NewRandom();
    private int _pauseLimitMs = FirstPauseLimitMs;

    /// <summary>What this broker last wrote.</summary>
    private (PointList List, byte[] Bytes)? _written;
    private Sweep? _sweep;

    private long NowMs => node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns why the round gave no consistent point, and whether it has left records for lack of time.</summary>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public async Task<(string? Flaw, bool HasMore)> RunAsync(BackupStore backup)
    {
        var (list, version) = await ReadAsync(backup).ConfigureAwait(false);
        list = _sweep is { IsValid: true, Result: { } swept } && swept.Round > list.SweptRound ? swept.ApplyTo(list) : list;
        MetadataImage image = metadata.Known;
        var setup = new RoundSetup(backup.Id, list.Series, list.Latest.Round + 1, NowMs, ExcludedIn(image));
        var reports = new RoundReports(image.Cluster.Brokers.Where(static one => !one.Value.Fenced).Select(static one => one.Key));
        long token = _random.NextInt64();
        await AskAsync(reports, _ => new RoundQuery(RoundStep.Prepare, token) { Setup = setup, ConsistentAtMs = list.ConsistentAtMs })
            .ConfigureAwait(false);
        await MarkAsync(reports, token).ConfigureAwait(false);

        // Without a controller nobody is elected, and the backup matters most. A leader that is only cut off has a lower epoch.
        MetadataImage? confirmed = await metadata.LatestAsync().ConfigureAwait(false);
        image = confirmed ?? metadata.Known;
        await tasks.Threads.Yield().ConfigureAwait(false);
        if (image.Topics.Partition(backup.Id, 0) is not { } first || (confirmed is null && first.LeaderEpoch < list.WriterEpoch))
        {
            return ("Another broker leads the backup now.", false);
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
        byte[] bytes = backup.Encode(PointList.Name, list, BackupJson.Default.PointList);
        if (!await backup.Store.TryPutAsync(backup.KeyOf(PointList.Name), bytes, version, tasks.Stopping).ConfigureAwait(false))
        {
            return ($"{backup.KeyOf(PointList.Name)} cannot be replaced. Check that the store honours If-Match.", false);
        }

        _written = (list, bytes);
        await AskAsync(reports, _ => new RoundQuery(RoundStep.Finish, token) { ConsistentAtMs = list.ConsistentAtMs }).ConfigureAwait(false);
        SweepIfDue(packs, list);
        return (point.Flaw, reports.HasMore);
    }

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

    /// <summary>Creates the list if there is none, because only a list's own objects are ever swept.</summary>
    private async Task<(PointList List, string Version)> ReadAsync(BackupStore backup)
    {
        StoredObject? stored = await backup.GetAsync(PointList.Name, tasks.Stopping).ConfigureAwait(false);
        if (stored is null)
        {
            await backup.GetOrCreateAsync(PointList.Name, NewList(), BackupJson.Default.PointList, tasks.Stopping).ConfigureAwait(false);
            stored = await backup.GetAsync(PointList.Name, tasks.Stopping).ConfigureAwait(false)
                ?? throw backup.Unreadable(PointList.Name, "Something deletes it.");
        }

        await tasks.Threads.Yield().ConfigureAwait(false);
        if (_written is var (own, bytes) && stored.Content.Span.SequenceEqual(bytes))
        {
            return (own, stored.Version);
        }

        // Another leader takes the objects of this one's sweep for garbage.
        _sweep?.IsValid = false;
        return (backup.Parse(PointList.Name, stored, BackupJson.Default.PointList), stored.Version);
    }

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
        if (isPending || list.Latest.Round - last < Math.Clamp(wanted, 2, MaxRoundsBetweenSweeps))
        {
            return;
        }

        var sweep = new Sweep(list.Latest.Round);
        var sweeper = new PackSweeper(packs, list, new Random(_random.Next()), tasks.Threads);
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
