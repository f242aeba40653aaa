using Barnabas.Simulation.Nodes.Blackouts;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes.Stops;

/// <summary>
/// The nodes are restarted one by one, under producers without idempotence. Each record must be stored exactly once. In some
/// runs another node freezes during the stop, which excuses duplicates, and losses with acks=1.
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

        // Only a stop may move a leadership.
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

        Array.ForEach(_writers, static writer => writer.Stop());
        Require(() => _writers.All(static writer => writer.HasStopped), "A record is never acknowledged.");
        string work = _world.Failure is null ? string.Join("; ", _writers.Select(Check)) : "";
        string kind = _hasSecondFailure ? $"{_settings.Home} with a frozen node" : $"{_settings.Home}";
        return new Outcome(seed, _world.Trace.Hash, $"{kind}: {work}", _settings.Features, _world.Failure);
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
        if (lost.Length > 0 && (writer.Acks == AcksAll || !_hasSecondFailure))
        {
            _world.Fail($"A clean stop has lost records with acks={writer.Acks}: {lost.Length}, from {lost[0]}.");
        }

        if (doubled.Length > 0 && !_hasSecondFailure)
        {
            _world.Fail($"A clean stop has doubled records with acks={writer.Acks}: {doubled.Length}, from {doubled[0]}.");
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
