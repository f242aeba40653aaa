using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Blackouts;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes.Stops;

/// <summary>
/// The nodes are restarted one by one, under producers without idempotence. Each record must be stored exactly once. In some
/// runs another node freezes during the stop, which excuses duplicates, and losses with acks=1 if the nodes do not flush.
/// Otherwise, planned moves of the leaders follow, under the first producer that waits for the commit.
/// </summary>
internal sealed class StopRun
{
    private const short AcksLeader = 1;
    private const short AcksAll = -1;
    private const Features Possible = Features.SeparateMetadataDisk | Features.UnflushedRecords | Features.FetchMinimums;

    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);

    private readonly Random _random;
    private readonly Settings _settings;
    private readonly World _world;
    private readonly Ledger _ledger;
    private readonly Machines _machines;
    private readonly RetryingWriter[] _writers;
    private readonly bool _hasSecondFailure;

    private StopRun(int seed, TextWriter? log, FeatureDraw draw)
    {
        _random = new Random(seed);
        _hasSecondFailure = seed % 4 == 0;
        MetadataHome home = seed % 3 == 0 ? MetadataHome.ZooKeeper : MetadataHome.KRaft;
        _settings = Settings.Of(_random, draw.Of(seed, home) & Possible, home) with { BuffersInPauses = true };

        // Only the run itself may move a leadership.
        _settings.Properties["auto.leader.rebalance.enable"] = "false";
        if (home == MetadataHome.ZooKeeper && _random.Next(2) == 0)
        {
            // Held requests must leave room for the followers' fetches. A quorum would need more room for its own requests.
            _settings.Properties["queued.max.requests"] = "2";
        }

        _world = new World(new Trace(log));
        _world.Trace.Line(0, "world", $"seed {seed}, {_settings}");
        _ledger = new Ledger(_world, home, []);
        _machines = new Machines(_world, _ledger, _settings, _random);
        _writers = [NewWriter("leader", AcksLeader), NewWriter("all", AcksAll)];
    }

    public static Outcome Run(int seed, TextWriter? log = null, FeatureDraw draw = default) =>
        World.OnOwnThread(() => new StopRun(seed, log, draw).RunAll(seed));

    private static IEnumerable<int> PartitionsOf(RetryingWriter writer) => Enumerable.Range(0, writer.Topic.Partitions);

    private RetryingWriter NewWriter(string topic, short acks) =>
        new(_world, _machines.NewClient(RetryingWriter.TimeoutMs), new TopicPlan(topic, Machines.Count), acks);

    private Outcome RunAll(int seed)
    {
        Array.ForEach(_writers, static writer => writer.CreateTopic());
        Require(() => _writers.All(static writer => writer.HasTopic), "The topics cannot be created.");
        Settle();
        Array.ForEach(_writers, static writer => writer.Start());
        _world.RunFor(Seconds(1, 2));
        Array.ForEach(_writers, static writer => writer.LongestWait = TimeSpan.Zero);

        int[] order = [.. Enumerable.Range(1, Machines.Count)];
        _random.Shuffle(order);
        foreach (int id in _hasSecondFailure ? order[..1] : order)
        {
            Restart(id);
        }

        StopWriters();
        if (!_hasSecondFailure)
        {
            RetryingWriter writer = _writers.First(WaitsForCommit);
            int first = writer.Sent;
            writer.Start();
            MoveLeaders(writer);
            StopWriters();

            // A request may queue until its broker leads again, and be overtaken meanwhile.
            writer.Repeated.UnionWith(Enumerable.Range(first, writer.Sent - first));
        }

        string work = _world.Failure is null ? string.Join("; ", _writers.Select(Check)) : "";
        string kind = _hasSecondFailure ? $"{_settings.Home} with a frozen node" : $"{_settings.Home}";
        return new Outcome(seed, _world.Trace.Hash, $"{kind}: {work}", _settings.Features, _world.Failure);
    }

    private bool WaitsForCommit(RetryingWriter writer) => writer.Acks == AcksAll || _settings.FlushesEveryRecord;

    private void StopWriters()
    {
        Array.ForEach(_writers, static writer => writer.Stop());
        Require(() => _writers.All(static writer => writer.HasStopped), "A record is never acknowledged.");
    }

    private void Restart(int id)
    {
        Node node = _machines[id];
        if (_hasSecondFailure)
        {
            _machines[(id % Machines.Count) + 1].Pause(Seconds(2, 6));
            _world.RunFor(Seconds(0, 0.1));
        }

        node.Rest(Recovery);
        node.Stop();
        Require(() => !node.IsRunning, $"{node.Name} does not stop.");
        node.Rest(Seconds(0, 1));
        Settle();
        _world.RunFor(Seconds(0.2, 1));
    }

    /// <summary>Elects other preferred leaders, and then reassigns each partition without its leader, and back.</summary>
    private void MoveLeaders(RetryingWriter writer)
    {
        Client admin = _machines.NewClient();
        string topic = writer.Topic.Name;
        int[] brokers = [.. Enumerable.Range(1, Machines.Count)];
        for (int round = 0; round < 2; round++)
        {
            Reassign(leader => [.. brokers.Where(id => id != leader), leader]);
            var election = new ElectLeadersRequest { TimeoutMs = Client.TimeoutMs, TopicPartitions = [new() { Topic = topic, Partitions = [.. PartitionsOf(writer)] }] };
            AskAll(node => admin.AskAsync(node, ApiKey.ElectLeaders, election));
            Require(() => PartitionsOf(writer).All(index => StateOf(index).Leader == StateOf(index).Replicas[0]), "The preferred leaders are not elected.");
            _world.RunFor(Seconds(0.2, 1));
            Reassign(leader => [.. brokers.Where(id => id != leader)]);
        }

        PartitionRegistration StateOf(int index) => _ledger.Find(topic, index)!;

        // In ZooKeeper mode, only the controller takes these requests.
        void AskAll(Func<int, Task> ask) => Array.ForEach(brokers, id => admin.Start(() => ask(id - 1)));

        void Reassign(Func<int, List<int>> replicasAfter)
        {
            List<AlterPartitionReassignmentsRequest.ReassignablePartition> moves =
                [.. PartitionsOf(writer).Select(index => new AlterPartitionReassignmentsRequest.ReassignablePartition { PartitionIndex = index, Replicas = replicasAfter(StateOf(index).Leader) })];
            var request = new AlterPartitionReassignmentsRequest { TimeoutMs = Client.TimeoutMs, Topics = [new() { Name = topic, Partitions = moves }] };
            AskAll(node => admin.AskAsync(node, ApiKey.AlterPartitionReassignments, request));
            Require(
                () => moves.All(move => StateOf(move.PartitionIndex) is var state && state.Replicas.SequenceEqual(move.Replicas!) && state.Isr.Length == state.Replicas.Length),
                "A reassignment does not finish.");
            _world.RunFor(Seconds(0.2, 1));
        }
    }

    private void Settle() => Require(
        () => _writers.All(writer => PartitionsOf(writer).All(index => IsEverywhere(writer.Topic.Name, index))),
        "The replicas do not get in sync.");

    private bool IsEverywhere(string topic, int index) =>
        _ledger.Find(topic, index) is { Isr.Length: Machines.Count } state && state.Isr.All(id => _machines[id].LogOf(topic, index) is not null);

    /// <summary>Returns what has become of a writer's records.</summary>
    private string Check(RetryingWriter writer)
    {
        string topic = writer.Topic.Name;
        int[] stored =
        [
            .. from index in PartitionsOf(writer)
               let leader = _machines[_ledger.Find(topic, index)!.Leader]
               from number in StoredRecords.In(leader.Disk, leader.LogOf(topic, index)!.DirectoryPath)
               select number,
        ];
        int[] lost = [.. Enumerable.Range(0, writer.Sent).Except(stored)];
        int[] doubled = [.. stored.CountBy(static number => number).Where(static copies => copies.Value > 1).Select(static copies => copies.Key)];
        if (lost.Length > 0 && (WaitsForCommit(writer) || !_hasSecondFailure))
        {
            _world.Fail($"A clean stop or a planned move has lost records with acks={writer.Acks}: {lost.Length}, from {lost[0]}.");
        }

        if (doubled.Length > 0 && !_hasSecondFailure)
        {
            _world.Fail($"A clean stop or a planned move has doubled records with acks={writer.Acks}: {doubled.Length}, from {doubled[0]}.");
        }

        var partitions = stored.Except(writer.Repeated).GroupBy(number => number % writer.Topic.Partitions);
        if (partitions.FirstOrDefault(static numbers => !numbers.SequenceEqual(numbers.Order())) is { } mixed)
        {
            var (early, late) = mixed.Zip(mixed.Skip(1)).First(static pair => pair.First > pair.Second);
            _world.Fail($"Record {early} with acks={writer.Acks} has overtaken record {late}.");
        }

        return $"acks={writer.Acks} lost {lost.Length} and doubled {doubled.Length} of {writer.Sent}, "
            + $"waited {writer.LongestWait.TotalMilliseconds:0} ms";
    }

    private TimeSpan Seconds(double least, double most) => TimeSpan.FromSeconds(least + ((most - least) * _random.NextDouble()));

    private void Require(Func<bool> condition, string otherwise)
    {
        if (!_world.Poll(Recovery, condition))
        {
            _world.Fail(otherwise);
        }
    }
}
