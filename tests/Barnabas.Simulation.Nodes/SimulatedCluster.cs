using Barnabas.Metadata.Images;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes;

/// <summary>
/// Three whole nodes and their clients. First comes chaos, in which no promise may be broken. Then two nodes have no more trouble and the third is dead, and those
/// two have to make progress. When all three are back and in sync, the disk of a leader fills up. At last every record that was acknowledged has to be there.
/// </summary>
internal sealed class SimulatedCluster
{
    private const int Clients = 2;

    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Handover = TimeSpan.FromSeconds(15);

    private readonly World _world;
    private readonly Ledger _ledger;
    private readonly Machines _machines;
    private readonly TopicCreator[] _clients;
    private readonly RecordWriter _writer;
    private readonly Operator _operator;

    private SimulatedCluster(int seed, NodeMistake mistake, TextWriter? log, MetadataHome home, bool onWindows)
    {
        var random = new Random(seed);
        var settings = Settings.Of(random, home) with { Mistake = mistake, Properties = new() { ["replica.lag.time.max.ms"] = $"{random.Next(3000, 30_000)}" } };
        if (onWindows)
        {
            // Moves and compaction rename the most.
            settings = settings with { IsOnWindows = true, Disks = 2, Compacts = true };
        }

        if (mistake != NodeMistake.None)
        {
            // A broker with one directory has nothing to report to the controller, and one forgetful disk alone loses nothing.
            settings = settings with { Disks = mistake == NodeMistake.AssumesReplicaStays ? 2 : 1, OnlyCrashingNode = null };
        }

        _world = new World(new Trace(log));
        _world.Trace.Line(0, "world", $"seed {seed}, {settings}");
        _ledger = new Ledger(_world, home);
        _machines = new Machines(_world, _ledger, settings, random);
        _clients = [.. Enumerable.Range(1, Clients).Select(_ => new TopicCreator(_machines.NewClient(), _ledger))];
        _writer = new RecordWriter(_world, _machines.NewClient(), settings.Compacts);
        _operator = new Operator(_machines.NewClient(), settings);
        if (home != MetadataHome.KRaft || settings.Disks > 1)
        {
            _operator.MoveBetweenBrokers();
        }

        if (settings.Disks > 1)
        {
            _operator.MoveBetweenDirectories([RecordWriter.Topic], RecordWriter.Partitions);
        }
    }

    /// <summary>Runs a seed.</summary>
    /// <param name="seed">Decides everything that happens.</param>
    /// <param name="mistake">Is built into the nodes.</param>
    /// <param name="log">Gets what the nodes log.</param>
    /// <param name="home">Where the metadata is.</param>
    /// <param name="onWindows">Gives the disks the rules of Windows.</param>
    public static Outcome Run(
        int seed, NodeMistake mistake = NodeMistake.None, TextWriter? log = null, MetadataHome home = MetadataHome.KRaft, bool onWindows = false) =>
        World.OnOwnThread(() => new SimulatedCluster(seed, mistake, log, home, onWindows).Run(seed, mistake));

    private Outcome Run(int seed, NodeMistake mistake)
    {
        if (mistake == NodeMistake.AssumesReplicaStays)
        {
            // The moves alone have to show it, and cost a fraction of a whole run.
            Array.ForEach(_clients, static client => client.Stop());
            _world.RunUntil(Chaos);
        }
        else
        {
            _machines.PlanFault();
            if (mistake == NodeMistake.ForgetfulDisks)
            {
                // The other nodes can often make up for what one of them has forgotten.
                _world.RunUntil(Chaos / 3);
                _machines.KillAll();
            }

            _world.RunUntil(Chaos);
            Recover();
            Settle();
            FillDiskOfLeader();
            ReadBack();
        }

        return new Outcome(seed, _world.Trace.Hash, $"{_ledger.Acknowledged} topics {_writer.Acknowledged} records", _world.Failure);
    }

    private void Recover()
    {
        _machines.Heal();
        int dead = _machines.KillOne();
        int[] before = Progress();
        if (!_world.RunUntil(Chaos + Recovery, () => Progress().Index().All(node => node.Index == dead || node.Item > before[node.Index])))
        {
            _world.Fail($"Without any more trouble, a majority has not created a topic through each of its nodes within {Recovery.TotalSeconds} s.");
        }
    }

    /// <summary>Brings all nodes back, because only one of them may have the latest records of a partition.</summary>
    private void Settle()
    {
        _machines.Heal();
        _operator.Stop();
        Array.ForEach(_clients, static client => client.Stop());
        _machines.AwaitReplacedProcesses(Recovery);

        // What the clients had begun comes first.
        RunFor(TimeSpan.FromSeconds(2));
        if (!Poll(Recovery, () => _ledger.FindUnsettled() is null))
        {
            _world.Fail($"Topic {_ledger.FindUnsettled()} was acknowledged, but a node lacks it, or its replicas do not get in sync.");
        }
    }

    /// <summary>No other fault happens meanwhile, so that nothing excuses a leader that keeps its partition.</summary>
    private void FillDiskOfLeader()
    {
        PartitionRegistration Partition() => _ledger.Find(RecordWriter.Topic, 0)!;
        if (_world.Failure is not null || Partition() is not { Leader: > 0 and var id, Isr.Length: > 1 } before)
        {
            return;
        }

        Node leader = _machines[id];
        leader.FullDirectory = leader.DirectoryOf(RecordWriter.Topic, 0);
        if (leader.FullDirectory is not null && !Poll(Handover, () => Partition().Leader != id || leader.DirectoryOf(RecordWriter.Topic, 0) is { } now && now != leader.FullDirectory))
        {
            _world.Fail($"{leader.Name} still leads {Handover.TotalSeconds} s after its disk has filled up, although another replica is in sync.");
        }

        int written = _writer.AcknowledgedIn(0);
        if (before.Isr.Length == Machines.Count && !Poll(Recovery, () => _writer.AcknowledgedIn(0) > written))
        {
            _world.Fail($"Two replicas have room, but no record is acknowledged while the disk of {leader.Name} is full.");
        }

        leader.FullDirectory = null;
    }

    private void ReadBack()
    {
        _writer.MustRead = true;
        if (!RunFor(Recovery, () => _writer.HasRead))
        {
            _world.Fail($"Not all of the {_writer.Acknowledged} acknowledged records can be read.");
        }
    }

    private bool RunFor(TimeSpan time, Func<bool>? condition = null) => _world.RunUntil(new TimeSpan(_world.Now) + time, condition);

    /// <summary>For conditions that cost too much to check after each event.</summary>
    private bool Poll(TimeSpan limit, Func<bool> condition)
    {
        for (long end = _world.Now + limit.Ticks; _world.Failure is null && !condition(); RunFor(TimeSpan.FromMilliseconds(250)))
        {
            if (_world.Now >= end)
            {
                return false;
            }
        }

        return true;
    }

    private int[] Progress() => [.. Enumerable.Range(0, Machines.Count).Select(node => _clients.Sum(client => client.Acknowledged.ElementAtOrDefault(node)))];
}
