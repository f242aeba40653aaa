using Barnabas.Metadata.Images;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.Schemas;
using Barnabas.Simulation.Nodes.Transactions;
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

    /// <summary>Long enough for a tombstone to be compacted, to expire, and to be compacted again.</summary>
    private static readonly TimeSpan LongAbsence = TimeSpan.FromSeconds(12);

    private readonly World _world;
    private readonly short _fullReplicas;
    private readonly Ledger _ledger;
    private readonly Machines _machines;
    private readonly TopicCreator[] _clients;
    private readonly RecordWriter[] _writers;
    private readonly CoordinatorClients? _coordinated;
    private readonly Operator _operator;
    private readonly SchemaClient? _schemas;
    private readonly Settings _settings;

    private SimulatedCluster(int seed, NodeMistake mistake, TextWriter? log, MetadataHome home, bool onWindows, FeatureDraw draw)
    {
        var random = new Random(seed);
        _settings = Settings.Of(random, FeaturesOf(seed, mistake, home, onWindows, draw), home) with { Mistake = mistake, IsOnWindows = onWindows };
        _fullReplicas = (short)(1 + Math.Abs(seed % Machines.Count));
        _world = new World(new Trace(log));
        TopicPlan[] written = [.. TopicPlan.OfWriters(_settings, random)];
        TopicPlan[] topics = [.. written, .. _settings.Has(CoordinatorClients.Needing) ? TopicPlan.OfCoordinators(_settings) : []];
        _world.Trace.Line(0, "world", $"seed {seed}, {_settings}, {string.Join<TopicPlan>(", ", written)}");
        _ledger = new Ledger(_world, home, topics);
        _machines = new Machines(_world, _ledger, _settings, random);
        _clients = [.. Enumerable.Range(1, Clients).Select(_ => new TopicCreator(_machines.NewClient(), _ledger))];
        _writers = [.. written.Select(topic => new RecordWriter(_world, _machines.NewClient(), topic, _ledger))];
        _coordinated = _settings.Has(CoordinatorClients.Needing) ? new(_world, _machines, _settings) : null;
        _operator = new Operator(_machines.NewClient(), _settings, topics);
        _schemas = _settings.Has(Features.SchemaRegistry) ? new(_world, _machines) : null;
    }

    /// <summary>Runs a seed.</summary>
    /// <param name="seed">Decides everything that happens.</param>
    /// <param name="mistake">Is built into the nodes.</param>
    /// <param name="log">Gets what the nodes log.</param>
    /// <param name="home">Where the metadata is.</param>
    /// <param name="onWindows">Gives the disks the rules of Windows.</param>
    /// <param name="draw">Overrides the features of the seed.</param>
    public static Outcome Run(
        int seed,
        NodeMistake mistake = NodeMistake.None,
        TextWriter? log = null,
        MetadataHome home = MetadataHome.KRaft,
        bool onWindows = false,
        FeatureDraw draw = default) =>
        World.OnOwnThread(() => new SimulatedCluster(seed, mistake, log, home, onWindows, draw).Run(seed, mistake));

    private static Features FeaturesOf(int seed, NodeMistake mistake, MetadataHome home, bool onWindows, FeatureDraw draw) => mistake switch
    {
        // A broker with one directory has nothing to report to the controller.
        NodeMistake.AssumesReplicaStays => Features.SeveralDirectories | Features.DirectoryMoves | Features.BrokerMoves,
        NodeMistake.HastyRegistryLeader => Features.SchemaRegistry | Features.Crashes | Features.ShortTimeouts,
        NodeMistake.ForgetfulDisks => Features.Crashes | Features.CutLinks,

        // Moves and compaction rename the most.
        _ when onWindows => (draw with { With = draw.With | Features.SeveralDirectories | Features.DirectoryMoves | Features.Compaction }).Of(seed, home),
        _ => draw.Of(seed, home),
    };

    private Outcome Run(int seed, NodeMistake mistake)
    {
        Array.ForEach(_writers, static writer => writer.Start());
        _coordinated?.Start();
        _operator.Start();
        if (mistake == NodeMistake.AssumesReplicaStays)
        {
            // The moves alone have to show it, and cost a fraction of a whole run.
            Array.ForEach(_clients, static client => client.Stop());
            _world.RunFor(Chaos);
        }
        else
        {
            _machines.PlanFault();
            if (mistake == NodeMistake.ForgetfulDisks)
            {
                // The other nodes can often make up for what one of them has forgotten.
                _world.RunFor(Chaos / 3);
                _machines.KillAll();
            }

            _world.RunFor(Chaos);
            Recover();
            Settle();
            _coordinated?.Finish(Recovery);
            _schemas?.Finish(Recovery);
            HangDiskOfLeader();
            FillDiskOfLeader();
            ReadBack();
            FreeFullDisk();
        }

        string work = $"{_ledger.Acknowledged} topics {_writers.Sum(static writer => writer.Acknowledged)} records{(_coordinated is null ? "" : $", {_coordinated.Work}")}";
        return new Outcome(seed, _world.Trace.Hash, _schemas is null ? work : $"{work}, {_schemas.Work}", _settings.Features, _world.Failure ?? _coordinated?.Failure);
    }

    private void Recover()
    {
        _machines.Heal();
        int dead = _machines.KillOne();
        int[] before = Progress();
        if (!_world.RunFor(Recovery, () => Progress().Index().All(node => node.Index == dead || node.Item > before[node.Index])))
        {
            _world.Fail($"Without any more trouble, a majority has not created a topic through each of its nodes within {Recovery.TotalSeconds} s.");
        }

        if (_settings.Has(Features.ExpiringTombstones))
        {
            _world.RunFor(LongAbsence);
        }
    }

    /// <summary>Brings all nodes back, because only one of them may have the latest records of a partition.</summary>
    private void Settle()
    {
        _machines.Heal();
        _operator.Stop();
        Array.ForEach(_writers, static writer => writer.MustKeepTopic = true);
        Array.ForEach(_clients, static client => client.Stop());
        _machines.AwaitReplacedProcesses(Recovery);

        // What the clients had begun comes first.
        _world.RunFor(TimeSpan.FromSeconds(2));
        if (!_world.Poll(Recovery, () => _ledger.FindUnsettled() is null))
        {
            _world.Fail($"Topic {_ledger.FindUnsettled()} was acknowledged, but a node lacks it, or its replicas do not get in sync.");
        }
    }

    private void HangDiskOfLeader()
    {
        if (_world.Failure is not null || !_settings.Has(Features.HungDisks)
            || _ledger.Find(TopicPlan.Lasting, 0) is not { Leader: > 0 and var id, Isr.Length: > 1 }
            || _machines[id].DirectoryOf(TopicPlan.Lasting, 0) is not { } directory)
        {
            return;
        }

        long end = _world.Now + Handover.Ticks;
        _machines[id].Hang(directory, Handover);
        if (!_world.Poll(Handover, () => _ledger.Find(TopicPlan.Lasting, 0)!.Leader != id || _machines[id].DirectoryOf(TopicPlan.Lasting, 0) is { } now && now != directory))
        {
            _world.Fail($"{_machines[id].Name} still leads {Handover.TotalSeconds} s after its disk has hung, although another replica is in sync.");
        }

        if (!_world.Poll(Recovery, () => _world.Now > end && _ledger.FindUnsettled() is null))
        {
            _world.Fail($"The replicas of {_ledger.FindUnsettled()} do not get in sync after the disk of {_machines[id].Name} has hung.");
        }
    }

    /// <summary>No other fault happens meanwhile, so that nothing excuses a leader that keeps its partition.</summary>
    private void FillDiskOfLeader()
    {
        PartitionRegistration Partition() => _ledger.Find(TopicPlan.Lasting, 0)!;
        if (_world.Failure is not null || !_settings.Has(Features.FullDisks) || Partition() is not { Leader: > 0 and var id, Isr.Length: > 1 } before)
        {
            return;
        }

        Node leader = _machines[id];
        leader.Disks.FullDirectory = leader.DirectoryOf(TopicPlan.Lasting, 0);
        if (leader.Disks.FullDirectory is not null && !_world.Poll(Handover, () => Partition().Leader != id || leader.DirectoryOf(TopicPlan.Lasting, 0) is { } now && now != leader.Disks.FullDirectory))
        {
            _world.Fail($"{leader.Name} still leads {Handover.TotalSeconds} s after its disk has filled up, although another replica is in sync.");
        }

        int written = _writers[0].AcknowledgedIn(0);
        if (before.Isr.Length == Machines.Count && !_world.Poll(Recovery, () => _writers[0].AcknowledgedIn(0) > written))
        {
            _world.Fail($"Two replicas have room, but no record is acknowledged while the disk of {leader.Name} is full.");
        }

        leader.Disks.FullDirectory = null;
    }

    private void ReadBack()
    {
        Array.ForEach(_writers, static writer => writer.MustRead = true);
        if (!_world.RunFor(Recovery, () => Array.TrueForAll(_writers, static writer => writer.HasRead)))
        {
            _world.Fail($"Not all acknowledged records of {_writers.First(static writer => !writer.HasRead).Topic.Name} can be read.");
        }
    }

    /// <summary>The simulated disks are too large for the metadata log to keep a reserve, so it must not be on the full one.</summary>
    private void FreeFullDisk()
    {
        if (!_settings.Has(Features.LastingFullDisks) || (_settings.Home != MetadataHome.ZooKeeper && !_settings.Has(Features.SeparateMetadataDisk)))
        {
            return;
        }

        var remedy = new FullDiskRemedy(_machines.NewClient(), _machines, _fullReplicas);
        remedy.Start();
        if (!_world.RunFor(Recovery, () => remedy.IsDone))
        {
            _world.Fail($"Without any other trouble, {remedy.Step}.");
        }
    }

    private int[] Progress() => [.. Enumerable.Range(0, Machines.Count).Select(node => _clients.Sum(client => client.Acknowledged.ElementAtOrDefault(node)))];
}
