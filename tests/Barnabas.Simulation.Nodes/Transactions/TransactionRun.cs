using Barnabas.Simulation.Nodes.Groups;

namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>
/// Transactions on three whole nodes. First comes chaos. Then nothing fails any more: each application has to commit once more, and the readers have to reach the end of
/// their partitions, past a transaction that each application has left open.
/// </summary>
internal sealed class TransactionRun
{
    private const int Applications = 4;
    private const int Members = 3;

    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);

    /// <summary>A mistake has to show in a short run without faults.</summary>
    private static readonly TimeSpan Sabotage = TimeSpan.FromSeconds(6);

    private readonly Mistake _mistake;
    private readonly Settings _settings;
    private readonly World _world;
    private readonly Machines _machines;
    private readonly TransactionLedger _ledger;
    private readonly Routes _routes = new();
    private readonly Application[] _applications;
    private readonly CommittedReader[] _readers;
    private readonly OffsetLedger _offsets;
    private readonly Member[] _members;

    private TransactionRun(int seed, Mistake mistake, TextWriter? log)
    {
        var random = new Random(seed);
        var settings = Settings.Of(random) with
        {
            HasOldTransactions = random.Next(5) == 0,
            Properties = Properties(random, mistake),
            Decorate = (process, handler) => mistake == Mistake.None ? handler : new SabotagedHandler(handler, mistake, process),
        };
        Dialect[] dialects = settings.HasOldTransactions ? [Dialect.Librdkafka, Dialect.Java3] : [Dialect.Librdkafka, Dialect.Java3, Dialect.Java4, Dialect.Java4];
        (_mistake, _settings) = (mistake, settings);
        _world = new World(new Trace(log));
        _world.Trace.Line(0, "world", $"seed {seed}, {settings}");
        _ledger = new(_world);
        _machines = new(_world, new Ledger(_world, settings.Home), settings, random);
        _applications = [.. Enumerable.Range(1, Applications).Select(number => new Application($"app{number}", dialects, _machines.NewClient(), _machines.NewClient(), _routes, _ledger))];
        _readers = [.. Enumerable.Range(0, Routes.Partitions).Select(partition => new CommittedReader(_machines.NewClient(), partition, _routes, _ledger))];
        _offsets = new(_ledger);
        _members = [.. Enumerable.Range(1, mistake is Mistake.None or Mistake.IgnoresEpochOfMember ? Members : 0).Select(number => NewMember($"member{number}", dialects))];
    }

    /// <summary>Runs a seed. <paramref name="log"/> gets what nodes and clients do.</summary>
    public static Outcome Run(int seed, Mistake mistake = Mistake.None, TextWriter? log = null) => World.OnOwnThread(() =>
    {
        var run = new TransactionRun(seed, mistake, log);
        run.Transact();
        return new Outcome(seed, run._world.Trace.Hash, $"{run._ledger.Work}, {run._offsets.Work}", run._world.Failure ?? run._ledger.Failure);
    });

    /// <summary>Short timeouts make leaders change, and change back, within a fault, and partitions move between members.</summary>
    private static Dictionary<string, string> Properties(Random random, Mistake mistake) => new()
    {
        ["min.insync.replicas"] = "2",
        ["offsets.topic.num.partitions"] = $"{Routes.Partitions}",
        ["offsets.topic.replication.factor"] = $"{Machines.Count}",
        ["transaction.state.log.num.partitions"] = $"{Routes.Partitions}",
        ["transaction.state.log.replication.factor"] = $"{Machines.Count}",
        ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "500",
        ["transaction.partition.verification.enable"] = mistake == Mistake.SkipsVerification ? "false" : "true",
        ["group.consumer.heartbeat.interval.ms"] = $"{Member.HeartbeatMs}",
        ["group.consumer.min.heartbeat.interval.ms"] = $"{Member.HeartbeatMs}",
        ["group.consumer.session.timeout.ms"] = $"{Member.SessionMs}",
        ["group.consumer.min.session.timeout.ms"] = $"{Member.SessionMs}",
        ["group.consumer.assignment.interval.ms"] = $"{random.Next(2) * 1000}",
        ["broker.heartbeat.interval.ms"] = "300",
        ["broker.session.timeout.ms"] = $"{random.Next(1000, 4000)}",
        ["replica.lag.time.max.ms"] = $"{random.Next(1500, 8000)}",
        ["leader.imbalance.check.interval.seconds"] = $"{random.Next(1, 4)}",
    };

    private Member NewMember(string id, Dialect[] dialects)
    {
        (Client client, Client producing, Client echo) = (_machines.NewClient(), _machines.NewClient(), _machines.NewClient());
        return new(id, client, _routes, () => new(id, dialects[client.Random.Next(dialects.Length)], producing, echo, _routes, _ledger), _offsets);
    }

    private void Transact()
    {
        Client admin = _machines.NewClient();
        admin.Start(() => _routes.FollowAsync(admin, _settings.Compacts));
        if (!RunFor(Recovery, () => _routes.AreKnown))
        {
            _world.Fail("The topics cannot be created.");
        }

        Array.ForEach(_applications, static application => application.Start());
        Array.ForEach(_readers, static reader => reader.Start());
        Array.ForEach(_members, static member => member.Start());
        var mover = new Operator(_machines.NewClient(), _settings);
        if (_mistake == Mistake.None)
        {
            _machines.PlanFault();
            if (_settings.Disks > 1)
            {
                mover.MoveBetweenDirectories(Routes.Topics, Routes.Partitions);
            }
        }

        // Members lose a partition only every few seconds, so their mistake gets more time.
        RunFor(_members.Length > 0 ? Chaos : Sabotage, _mistake == Mistake.IgnoresEpochOfMember ? () => _ledger.Failure is not null : null);
        mover.Stop();
        Array.ForEach(_members, static member => member.Stop());
        Recover(_mistake == Mistake.None ? Recovery : 2 * Sabotage);
    }

    private void Recover(TimeSpan limit)
    {
        _machines.Heal();
        _machines.AwaitReplacedProcesses(limit);
        Array.ForEach(_applications, static application => application.Finish());
        bool hasFinished = RunFor(limit, () => Array.TrueForAll(_applications, static application => application.HasFinished));
        if (!hasFinished)
        {
            _ledger.Report(Anomaly.NoProgress, $"{_applications.First(static application => !application.HasFinished).Id} does not finish");
        }

        if (!RunFor(limit, () => Array.TrueForAll(_readers, static reader => reader.IsAtEnd)))
        {
            _ledger.Report(Anomaly.StuckStableOffset, $"{_readers.First(static reader => !reader.IsAtEnd)}");
        }
        else if (hasFinished)
        {
            _ledger.OnAllRead();
        }
    }

    private bool RunFor(TimeSpan time, Func<bool>? condition = null) => _world.RunUntil(new TimeSpan(_world.Now) + time, condition);
}
