using System.Text;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Requests;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.Transactions;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>
/// Three whole nodes back up their topics, and lose all disks at any step of the chaos, or after it. Three others are restored
/// from the store, at times while the first still run. They must have all that was acknowledged before the point.
/// The <see cref="PointAuditor"/> checks the other points of the history.
/// </summary>
internal sealed class RestoreRun
{
    private const Features Unused = Features.SchemaRegistry | Features.ConsumerGroups | Features.ClassicGroups
        | Features.ClockJumps | Features.DuplicateProcesses;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(240);

    private readonly World _world;
    private readonly Random _random;
    private readonly Settings _settings;
    private readonly StoreFaults _store;
    private readonly Ledger _ledger;
    private readonly Machines _machines;
    private readonly RecordWriter[] _writers;
    private readonly CoordinatorClients _transactions;
    private readonly Operator _operator;
    private readonly Client _observer;

    /// <summary>When a partition's end, or a commit, was first seen acknowledged.</summary>
    private readonly Dictionary<(string Topic, int Partition, long End), long> _endsAtMs = [];
    private readonly Dictionary<Attempt, long> _commitsAtMs = [];
    private TimeSpan _markerDelay;

    /// <summary>The points before it may lack some of the topics.</summary>
    private long _firstRound;

    private RestoreRun(int seed, TextWriter? log, FeatureDraw draw)
    {
        _random = new Random(seed);
        _world = new World(new Trace(log));
        _store = new StoreFaults(_world, new Random(_random.Next()));
        Features features = new FeatureDraw(draw.With | Features.Transactions, draw.Without | Unused).Of(seed);
        _settings = Settings.Of(_random, features) with { Store = _store.Store, WipesDisks = true, Decorate = Decorate };
        TieringRun.Configure(_settings.Properties, _random);
        _settings.Properties["barnabas.remote.storage.backup.interval.ms"] = $"{Interval.TotalMilliseconds}";
        _settings.Properties["barnabas.remote.storage.sweep.interval.ms"] = "6000";
        _settings.Properties["barnabas.remote.storage.backup.history.ms"] = $"{_random.Next(3000, 16_000)}";
        _settings.Properties["barnabas.remote.storage.backup.deleted.retention.ms"] = "20000";
        var tiered = new TopicPlan("tiered") { LocalRetentionMs = _random.Next(2000) };
        tiered = _settings.Has(Features.Retention) ? tiered with { IsTrimmed = true, RetentionMs = _random.Next(4000, 12_000) } : tiered;
        TopicPlan[] written = [.. TopicPlan.OfWriters(_settings, _random), tiered];
        TopicPlan[] topics = [.. written, .. TopicPlan.OfCoordinators(_settings)];
        _world.Trace.Line(0, "world", $"seed {seed}, {_settings}, {string.Join<TopicPlan>(", ", written)}");
        _ledger = new Ledger(_world, _settings.Home, topics);
        _machines = new Machines(_world, _ledger, _settings, _random);
        _writers = [.. written.Select(topic => new RecordWriter(_world, _machines.NewClient(), topic, _ledger))];
        _transactions = new CoordinatorClients(_world, _machines, _settings);
        _operator = new Operator(_machines.NewClient(), _settings, topics);
        _observer = _machines.NewClient();
    }

    /// <summary>Runs a seed. <paramref name="log"/> gets what nodes and clients do.</summary>
    public static Outcome Run(int seed, TieringMistake mistake = TieringMistake.None, TextWriter? log = null, FeatureDraw draw = default) =>
        World.OnOwnThread(() => new RestoreRun(seed, log, draw).Run(seed, mistake));

    private Outcome Run(int seed, TieringMistake mistake)
    {
        Array.ForEach(_writers, static writer => writer.Start());
        _transactions.Start();
        _observer.Start(ObserveAsync);
        AwaitPoint();
        _firstRound = List()?.LastUsable?.Round ?? 0;
        var auditing = new Process(_world, 97, "auditor", new Random(_random.Next()));
        PointAuditor auditor = NewAuditor(auditing);
        auditor.Start();
        if (seed % 2 == 0)
        {
            Client demander = _machines.NewClient();
            demander.Start(() => DemandPointsAsync(demander));
        }

        _operator.Start();
        _store.Start();
        _machines.PlanFault();
        _world.RunFor(Chaos * _random.NextDouble());
        _operator.Stop();
        if (seed % 2 == 0)
        {
            CheckBound();
        }
        else if (seed % 4 == 1)
        {
            AwaitPointWithinCommit();
        }

        if (seed % 8 != 0)
        {
            _machines.Destroy();
        }

        _store.Heal();
        auditor.Finish(Recovery);
        auditing.End();
        if (mistake == TieringMistake.ForgottenCommits)
        {
            ForgetCommits();
        }

        var (plan, disks) = Restore(ChooseTime(isEarlier: seed % 4 >= 2));
        _machines.Destroy();
        string? failure = plan is null ? null : Check(plan, disks);
        string work = $"{plan?.Report.Partitions.Sum(static one => one.End - one.Start)} offsets restored, "
            + $"{plan?.Logs.Count(static log => log.Packed?.Commits is not null)} logs with open commits, "
            + $"{auditor.Restored} points read, {auditor.Expired} expired meanwhile";
        return new Outcome(seed, _world.Trace.Hash, work, _settings.Features, _world.Failure ?? _transactions.Failure ?? failure);
    }

    private PointAuditor NewAuditor(Process process)
    {
        var segments = new RemoteSegments(new ProcessStore(_store.Store, process));
        var request = new RestoreRequest(new NodeConfiguration(_settings, 1).Create(isMigrated: false), ClusterId: null);
        return new PointAuditor(_world, _observer, segments, request, _writers, () => List()!);
    }

    /// <summary>Returns null for the default point. The checks need one without offline partitions.</summary>
    private long? ChooseTime(bool isEarlier)
    {
        if (List() is not { LastUsable: { } usable } list || (!isEarlier && usable.Grade == PointGrade.Consistent))
        {
            return null;
        }

        KeptPoint[] points = [.. list.Points.Where(static point => point is { IsWhole: true, Grade: PointGrade.Consistent })];
        points = [.. points.Where(point => point.Round >= _firstRound)];
        return points[isEarlier ? _random.Next(points.Length) : ^1].TimeMs;
    }

    private async Task ObserveAsync()
    {
        while (true)
        {
            await _observer.PauseAsync(TimeSpan.FromMilliseconds(200));
            foreach (var (writer, partition) in Promising())
            {
                long end = writer.AcknowledgedRecords(partition).Select(static record => record.Key + 1).LastOrDefault();
                _endsAtMs.TryAdd((writer.Topic.Name, partition, end), _observer.NowMs);
            }

            foreach (Attempt attempt in _transactions.Ledger.Attempts.Where(static attempt => attempt.IsCommitted))
            {
                _commitsAtMs.TryAdd(attempt, _observer.NowMs);
            }
        }
    }

    /// <summary>A point that is saved on demand must have all that was acknowledged before the request.</summary>
    private async Task DemandPointsAsync(Client client)
    {
        var logs = Promising().ToArray();
        long untilMs = client.NowMs + (long)Chaos.TotalMilliseconds;
        while (client.NowMs < untilMs)
        {
            await client.PauseAsync(TimeSpan.FromMilliseconds(500));
            var (writer, partition) = logs[client.Random.Next(logs.Length)];
            long owed = writer.AcknowledgedRecords(partition).Select(static record => record.Key + 1).LastOrDefault();
            var query = new PointQuery { Topic = writer.Topic.Name, TimeoutMs = Client.TimeoutMs / 2 };
            var request = new DescribeClusterRequest { UnknownTaggedFields = [ExtensionField.Of(ExtensionTags.RestorePoint, query)] };
            var response = await client.AskAsync<DescribeClusterResponse>(client.AnyNode(), ApiKey.DescribeCluster, request);
            if (ExtensionField.Find<PointReply>(ExtensionTags.RestorePoint, response?.UnknownTaggedFields)
                is { Outcome: (sbyte)PointOutcome.Saved } point && point.Ends[partition] < owed)
            {
                _world.Fail($"Point {point.Round} ends {query.Topic}-{partition} at {point.Ends[partition]}, but {owed} was acknowledged.");
            }
        }
    }

    private IEnumerable<(RecordWriter Writer, int Partition)> Promising() =>
        from writer in _writers
        where writer.Topic is { IsUnclean: false, IsRecreated: false }
        from partition in Enumerable.Range(0, writer.Topic.Partitions)
        select (writer, partition);

    private string? ListKey() => _store.Store.Keys.SingleOrDefault(static key => key.EndsWith(PointList.Name, StringComparison.Ordinal));

    private PointList? List() => ListKey() is { } key ? BackupJson.Parse(_store.Store[key], BackupJson.Default.PointList) : null;

    private void AwaitPoint()
    {
        _world.Poll(Recovery, () => _ledger.FindUnsettled() is null);
        long nowMs = _observer.NowMs;
        if (!_world.Poll(Recovery, () => List()?.ConsistentAtMs > nowMs))
        {
            _world.Fail($"Without any trouble, there is no consistent point. {List()?.Latest.Flaw}");
        }
    }

    private IApiHandler Decorate(Process process, IApiHandler real) =>
        real.Key == ApiKey.WriteTxnMarkers ? new SlowMarkers(real, process, () => _markerDelay) : real;

    private void AwaitPointWithinCommit()
    {
        _markerDelay = 2 * Interval;
        long slowFromMs = _observer.NowMs + (long)Interval.TotalMilliseconds;
        if (!_world.Poll(4 * Interval, IsWithinCommit))
        {
            // Under faults, few points are consistent.
            _machines.Heal();
            _store.Heal();
            _world.Poll(Chaos, IsWithinCommit);
        }

        _markerDelay = TimeSpan.Zero;

        bool IsWithinCommit() => List()!.Latest is { Flaw: null } point
            && point.TakenAtMs > slowFromMs
            && point.Logs.Any(static log => log.Copy.Commits is not null);
    }

    /// <summary>A slow message or a preferred election voids a round. With so short an interval, its repetition takes one more.</summary>
    private void CheckBound()
    {
        _machines.Heal();
        _store.Heal();
        Array.ForEach(_writers, static writer => writer.MustKeepTopic = true);
        _world.RunFor(4 * Interval);
        AwaitPoint();
        _world.RunFor(3 * Interval * _random.NextDouble());
        if (List() is { Latest: var latest } && _observer.NowMs - latest.TakenAtMs > 2 * Interval.TotalMilliseconds)
        {
            _world.Fail($"Without any more trouble, the last point is {_observer.NowMs - latest.TakenAtMs} ms old.");
        }
    }

    private void ForgetCommits() =>
        _store.Store[ListKey()!] = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(_store.Store[ListKey()!]!).Replace("\"commits\"", "\"other\""));

    private (RestorePlan? Plan, PowerCutDisk[] Disks) Restore(long? atMs)
    {
        var process = new Process(_world, 98, "restore", new Random(_random.Next()));
        var time = new SimulatedTime(process);
        var segments = new RemoteSegments(new ProcessStore(_store.Store, process));
        PowerCutDisk[] disks = [.. Enumerable.Range(0, Machines.Count).Select(_ => new PowerCutDisk(time))];
        List<RestorePlan> plans = [];
        foreach (var (index, disk) in disks.Index())
        {
            var random = new Random(_random.Next());
            var storage = new StorageContext(time, random)
            {
                Disk = disk,
                Background = process.Post,
                Threads = new DiskThreads(process, "disk", static () => 1),
            };
            var node = new NodeConfiguration(_settings, index + 1).Create(isMigrated: false);
            var request = new RestoreRequest(node, Node.RestoredClusterId) { IsForced = true, AcceptsOldPoint = true, AtMs = atMs };
            var restore = new NodeRestore(segments, request, new RestoreContext(storage, random), CancellationToken.None);
            _observer.Start(async () => plans.Add(await restore.RunAsync(static _ => new FirstQuorum(HasMetadata: true, null, []))));
        }

        if (!_world.RunFor(Recovery, () => plans.Count == disks.Length))
        {
            _world.Fail("The restore does not end.");
        }

        process.End();
        return (_world.Failure is null ? plans[0] : null, [.. disks.Select(disk => disk.AfterPowerCut(_random))]);
    }

    private string? Check(RestorePlan plan, PowerCutDisk[] disks)
    {
        if (!plan.Report.IsConsistent)
        {
            return $"The restore is not consistent. {string.Join(' ', [.. plan.Report.Damage!, .. plan.Report.Warnings])}";
        }

        Settings settings = _settings with { RestoredDisks = disks };
        var machines = new Machines(_world, new Ledger(_world, settings.Home, []), settings, _random);
        int unread = 0;
        foreach (var (writer, partition) in Promising())
        {
            unread++;
            Client client = machines.NewClient();
            client.Start(async () =>
            {
                await CheckRecordsAsync(client, plan, writer, partition);
                unread--;
            });
        }

        if (!_world.RunFor(Recovery, () => unread == 0))
        {
            _world.Fail("The restored records cannot be read from every replica.");
        }

        return CheckTransactions(plan, new CoordinatorClients(_world, machines, settings));
    }

    private async Task CheckRecordsAsync(Client client, RestorePlan plan, RecordWriter writer, int partition)
    {
        TopicPlan topic = writer.Topic;
        PartitionReport report = plan.Report.Partitions.Single(one => (one.Topic, one.Partition) == (topic.Name, partition));
        long owed = _endsAtMs.Where(one => (one.Key.Topic, one.Key.Partition) == (topic.Name, partition) && one.Value < plan.BackedUpAtMs)
            .Select(static one => one.Key.End).DefaultIfEmpty().Max();
        if (report.End < owed || (report.Start > 0 && !topic.IsTrimmed))
        {
            _world.Fail($"{topic.Name}-{partition} is restored from {report.Start} to {report.End}, but had {owed} before the point.");
        }

        var route = new TopicRoute(client, topic);
        await route.CreateAsync();
        var expected = writer.AcknowledgedRecords(partition).Where(record => record.Key < report.End).ToDictionary();
        await new RecordReader(_world, client, topic, route, partition).CheckAsync(new SortedDictionary<long, int>(expected));
    }

    /// <summary>The applications go on in the new cluster, and its readers check the old transactions with the new ones.</summary>
    private string? CheckTransactions(RestorePlan plan, CoordinatorClients clients)
    {
        clients.Ledger.Inherit(_transactions.Ledger, attempt => _commitsAtMs.GetValueOrDefault(attempt, long.MaxValue) < plan.BackedUpAtMs);
        var inherited = clients.Ledger.Attempts.ToLookup(static attempt => attempt.TransactionalId);
        clients.Start();
        clients.Finish(Recovery);
        foreach (var attempts in inherited)
        {
            // Each transaction commits its own number, which the restore then moves into the log.
            long output = attempts.LastOrDefault(one => one.Delivered > 0 && _transactions.Ledger.Attempts[one.Number].HasOffset)?.Number ?? -1;
            long offset = plan.Report.Offsets.SingleOrDefault(one => one.Group == attempts.Key)?.Committed ?? -1;
            if (offset != output)
            {
                clients.Ledger.Report(Anomaly.TornTransaction, $"{attempts.Key} has the offset of {offset}, and the records of {output}");
            }
        }

        return clients.Failure;
    }
}
