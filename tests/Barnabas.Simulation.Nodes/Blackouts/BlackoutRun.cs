using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes.Blackouts;

/// <summary>
/// All machines lose their power at once, with records that they have not flushed. Six seeds in a row have the six orders
/// of return. Each acknowledged record that any disk has kept must be served in the end. Only if the operator has gone on
/// without the last broker may it instead be in a stray that a warning has named and that the status reports. Records whose
/// deletion was acknowledged must not return. Half of the seeds with a journal flush every write, and must keep all records.
/// </summary>
internal sealed class BlackoutRun
{
    private const Features Possible =
        Features.Pauses | Features.CutLinks | Features.ShortTimeouts | Features.ShortMetadataLog | Features.SlowSyncs
        | Features.Journal;

    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(90);
    private static readonly TopicPlan Topic = new(TopicPlan.Lasting, Partitions: 3);
    private static readonly int[][] Orders = [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]];

    private readonly Random _random;
    private readonly Settings _settings;
    private readonly World _world;
    private readonly Ledger _ledger;
    private readonly Machines _machines;
    private readonly NumberWriter _writer;

    /// <summary>In the order of their return.</summary>
    private readonly Node[] _brokers;
    private readonly List<(string Node, string Text)> _warnings = [];

    /// <summary>The records that a disk had after a blackout.</summary>
    private readonly HashSet<int> _kept = [];
    private int _lastBeforeBlackout;

    /// <summary>The records that a DeleteRecords has covered, and whether that was acknowledged.</summary>
    private (int[] Numbers, bool IsAcknowledged) _deletion = ([], false);

    private BlackoutRun(int seed, TextWriter? log, FeatureDraw draw)
    {
        _random = new Random(seed);
        _settings = Settings.Of(_random, (draw.Of(seed) & Possible) | Features.UnflushedRecords) with
        {
            HasElr = _random.Next(3) > 0,
            ResumePointBytes = 1024,
        };
        if (_random.Next(4) > 0)
        {
            // A log that was never flushed mostly vanishes as a whole, instead of losing its end.
            _settings.Properties["log.flush.interval.messages"] = $"{_random.Next(5, 20)}";
        }

        if (_settings.Has(Features.Journal) && _random.Next(2) == 0)
        {
            _settings = _settings with { OnlyCrashingNode = null };
        }

        _world = new World(new Trace(log)) { OnWarning = (node, text) => _warnings.Add((node, text)) };
        _world.Trace.Line(0, "world", $"seed {seed}, {_settings}");
        _ledger = new Ledger(_world, MetadataHome.KRaft, []);
        _machines = new Machines(_world, _ledger, _settings, _random);
        _writer = new NumberWriter(_machines.NewClient(), Topic);
        _brokers = Array.ConvertAll(Orders[seed % Orders.Length], id => _machines[id]);
    }

    private static IEnumerable<int> Partitions => Enumerable.Range(0, Topic.Partitions);

    public static Outcome Run(int seed, TextWriter? log = null, FeatureDraw draw = default) =>
        World.OnOwnThread(() => new BlackoutRun(seed, log, draw).RunAll(seed));

    private Outcome RunAll(int seed)
    {
        _writer.Start();
        Require(() => _writer.Acknowledged.Count > 20, "The new cluster acknowledges no records.");
        _machines.PlanFault();
        _world.RunFor(UpTo(seconds: 15));
        _machines.Heal();
        if (seed / Orders.Length % 2 == 1)
        {
            DeleteWithOneDown();
        }

        CutPower();
        bool goesOn = _random.Next(3) == 0;
        if (goesOn)
        {
            GoOnWithout(_brokers[^1]);
        }
        else if (_random.Next(2) == 0)
        {
            _world.Poll(Recovery, () => _brokers[^1].IsRunning);
            _world.RunFor(UpTo(seconds: 8));
            CutPower();
        }

        Require(() => Partitions.All(index => IsServed(index, inSync: Machines.Count)), "All brokers are back, but not in sync.");
        if (_world.Failure is null && _deletion.IsAcknowledged && Served().Intersect(_deletion.Numbers).ToArray() is [_, ..] returned)
        {
            _world.Fail($"Deleted records have returned after the blackout: {string.Join(", ", returned)}.");
        }

        KillWithOneDown();
        int[] promised =
        [
            .. _writer.Acknowledged.Where(number => number > _lastBeforeBlackout || _kept.Contains(number)).Except(_deletion.Numbers),
        ];
        int[] unserved = [.. promised.Except(_world.Failure is null ? Served() : promised)];
        if (unserved.Except(goesOn ? SetAside() : []).ToArray() is [_, ..] lost)
        {
            _world.Fail($"Acknowledged records have survived the blackout, but are lost now: {string.Join(", ", lost)}.");
        }

        string work = $"{promised.Length} of {_writer.Acknowledged.Count} records kept, {unserved.Length} set aside";
        return new Outcome(seed, _world.Trace.Hash, work, _settings.Features, _world.Failure);
    }

    /// <summary>Deletes half of the first partition. The absent replica misses that, and may yet keep the longest log.</summary>
    private void DeleteWithOneDown()
    {
        Require(() => _ledger.Find(Topic.Name, 0) is { Leader: > 0, Isr.Length: Machines.Count }, "The brokers do not get in sync.");
        Node absent = _brokers[_random.Next(_brokers.Length)];
        absent.Crash();
        absent.Rest(2 * Recovery);
        Require(() => _ledger.Find(Topic.Name, 0) is { Leader: > 0, Isr.Length: 2 }, "A broker that is down stays in sync.");
        if (_ledger.Find(Topic.Name, 0) is not { Leader: > 0 and var id } || _machines[id].LogOf(Topic.Name, 0) is not { } log)
        {
            return;
        }

        Node leader = _machines[id];
        long offset = log.HighWatermark / 2;
        _deletion.Numbers = [.. RecordsIn(leader, $"{Topic.Name}-0").Except(RecordsIn(leader, $"{Topic.Name}-0", offset))];
        bool isDone = false;
        Client client = _machines.NewClient();
        client.Start(async () =>
        {
            var request = new DeleteRecordsRequest
            {
                TimeoutMs = Client.TimeoutMs,
                Topics = [new() { Name = Topic.Name, Partitions = [new() { Offset = offset }] }],
            };
            var response = await client.AskAsync(id - 1, ApiKey.DeleteRecords, request);
            _deletion.IsAcknowledged = response?.Topics[0].Partitions[0].ErrorCode == ErrorCode.None;
            isDone = true;
        });
        Require(() => isDone, "DeleteRecords does not end.");
    }

    private void CutPower()
    {
        foreach (Node broker in _brokers)
        {
            (_random.Next(3) == 0 ? (Action)broker.LoseVolumes : broker.Kill)();
        }

        _lastBeforeBlackout = _writer.LastSent;
        _kept.UnionWith(_settings.FlushesEveryRecord ? _writer.Acknowledged : []);
        TimeSpan absence = TimeSpan.Zero;
        foreach (Node broker in _brokers)
        {
            _kept.UnionWith(Partitions.SelectMany(index => RecordsIn(broker, $"{Topic.Name}-{index}")));
            absence += TimeSpan.FromMilliseconds(200) + (UpTo(seconds: 20) * _random.NextDouble());
            broker.Rest(absence);
        }
    }

    /// <summary>Killed processes have lost nothing, so the partitions must not wait for the absent broker.</summary>
    private void KillWithOneDown()
    {
        _brokers[0].Kill();
        _brokers[0].Rest(3 * Recovery);
        RequireWrites("Two brokers do not go on without the third.");
        foreach (Node broker in _brokers[1..])
        {
            _world.RunFor(UpTo(seconds: 2));
            broker.Crash();
            broker.Rest(UpTo(seconds: 5));
        }

        RequireWrites("Brokers that were only killed wait for one that was down before.");

        void RequireWrites(string otherwise)
        {
            int sent = _writer.LastSent;
            Require(() => Partitions.All(index => IsServed(index, inSync: 2, after: sent)), otherwise);
        }
    }

    private void GoOnWithout(Node absent)
    {
        absent.Rest(2 * Recovery);
        bool isDone = false;
        Client client = _machines.NewClient();
        client.Start(async () =>
        {
            var unclean = new ElectLeadersRequest { ElectionType = 1, TimeoutMs = Client.TimeoutMs, TopicPartitions = null };
            while (!isDone)
            {
                await client.AskAsync(client.AnyNode(), ApiKey.ElectLeaders, unclean);
                await client.PauseAsync(TimeSpan.FromSeconds(3));
            }
        });
        Require(() => Partitions.All(index => IsServed(index, inSync: 2)), "Unclean elections do not bring the partitions back.");
        isDone = true;
        absent.Rest(TimeSpan.Zero);
    }

    private bool IsServed(int partition, int inSync, int? after = null) =>
        _writer.Acknowledged.Exists(number => number > (after ?? _lastBeforeBlackout) && number % Topic.Partitions == partition)
        && _ledger.Find(Topic.Name, partition) is { Leader: > 0 } state
        && state.Isr.Length == inSync;

    private IEnumerable<int> Served() =>
        from index in Partitions
        let leader = _machines[_ledger.Find(Topic.Name, index)!.Leader]
        from number in RecordsIn(leader, $"{Topic.Name}-{index}", leader.LogOf(Topic.Name, index)?.LogStartOffset ?? 0)
        select number;

    private IEnumerable<int> SetAside() =>
        from broker in _brokers
        from folder in broker.Disk.Directories(_settings.LogDirectories[0])
        where folder.EndsWith("-stray", StringComparison.Ordinal)
            && broker.Disk.Files(Path.Combine(_settings.LogDirectories[0], folder)).Any(static name => name is "committed" or "unclean")
            && _warnings.Exists(warning => warning.Node == broker.Name && warning.Text.Contains(folder, StringComparison.Ordinal))
        from number in RecordsIn(broker, folder)
        select number;

    private List<int> RecordsIn(Node broker, string folder, long from = 0) =>
        StoredRecords.In(broker.Disk, Path.Combine(_settings.LogDirectories[0], folder), from);

    private TimeSpan UpTo(int seconds) => TimeSpan.FromSeconds(seconds * _random.NextDouble());

    private void Require(Func<bool> condition, string otherwise)
    {
        if (!_world.Poll(Recovery, condition))
        {
            _world.Fail(otherwise);
        }
    }
}
