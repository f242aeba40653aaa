using Barnabas.Metadata.Images;
using Barnabas.Simulation.Nodes.Blackouts;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.Transactions;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes.Sickness;

/// <summary>
/// One node falls sick, recovers, and gets its leaderships back. Nothing else fails, so the promises are
/// exact: acks=1 loses nothing, or after an opt-out only what the <see cref="Episode"/> excuses, and
/// <see cref="SteadyTransactions"/> go on.
/// </summary>
internal sealed class SickRun
{
    private const Features Possible = Features.OldTransactions | Features.SeparateMetadataDisk | Features.UnflushedRecords;

    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);

    /// <summary>Longer than the controller takes to return the leaderships to a broker that is in sync again.</summary>
    private static readonly TimeSpan Return = TimeSpan.FromSeconds(15);

    private static readonly TopicPlan Topic = new(TopicPlan.Lasting, Routes.Partitions);
    private static readonly Ailment[] Ailments = Enum.GetValues<Ailment>();

    private readonly Random _random;
    private readonly Settings _settings;
    private readonly World _world;
    private readonly Ledger _ledger;
    private readonly Machines _machines;
    private readonly HastyWriter _writer;
    private readonly SteadyTransactions _transactions;
    private readonly bool _replicatesBeforeAck;

    private SickRun(int seed, SickMistake mistake, TextWriter? log, FeatureDraw draw)
    {
        _random = new Random(seed);
        Features drawn = (draw with { With = draw.With | Features.Transactions }).Of(seed);
        _settings = Settings.Of(_random, (drawn & Possible) | Features.Transactions) with
        {
            BuffersInPauses = true,
            Decorate = mistake == SickMistake.IgnoresLease ? ConfidentLeader.Decorate : static (_, handler) => handler,
        };

        bool optsOut = seed % 2 == 0 || mistake == SickMistake.IgnoresLease;
        _replicatesBeforeAck = !optsOut && _settings.FlushesEveryRecord;
        if (optsOut)
        {
            _settings.Properties[TopicPlan.ReplicateKey] = "false";
        }

        // A short limit would take a sick follower out of the ISRs by Kafka's own rule.
        _settings.Properties.Remove("replica.lag.time.max.ms");
        _world = new World(new Trace(log));
        _world.Trace.Line(0, "world", $"seed {seed}, {_settings}");
        _ledger = new Ledger(_world, MetadataHome.KRaft, []);
        _machines = new Machines(_world, _ledger, _settings, _random);
        _writer = new HastyWriter(_world, _machines.NewClient(HastyWriter.TimeoutMs), Topic);
        _transactions = new SteadyTransactions(_world, _machines, _settings);
    }

    private static IEnumerable<int> Partitions => Enumerable.Range(0, Topic.Partitions);

    private IEnumerable<PartitionRegistration?> States =>
        from topic in Routes.Topics.Append(Topic.Name)
        from index in Partitions
        select _ledger.Find(topic, index);

    public static Outcome Run(int seed, SickMistake mistake = SickMistake.None, TextWriter? log = null, FeatureDraw draw = default) =>
        World.OnOwnThread(() => new SickRun(seed, mistake, log, draw).RunAll(seed));

    private Outcome RunAll(int seed)
    {
        _transactions.Start(Recovery);
        _writer.Start();
        Settle();
        _world.RunFor(Seconds(2, 4));

        // Five seeds in a row have the five ailments.
        Episode episode = Afflict(Ailments[seed % Ailments.Length]);
        Settle();
        _writer.Stop();
        _transactions.Finish(Recovery);
        Require(() => _writer.HasStopped, "A request with acks=1 gets no response.");
        Receipt[] lost = _world.Failure is null ? FindLost() : [];
        if (Array.FindAll(lost, receipt => _replicatesBeforeAck || !episode.Excuses(receipt)) is [var first, ..] unexcused)
        {
            _world.Fail($"Records with acks=1 are lost without excuse: {unexcused.Length}, from {first}.");
        }

        string work = $"{episode}: {lost.Length} of {_writer.Receipts.Count} records lost, {_transactions.Work}";
        return new Outcome(seed, _world.Trace.Hash, work, _settings.Features, _world.Failure ?? _transactions.Failure);
    }

    /// <summary>Runs the world until the sickness is over.</summary>
    private Episode Afflict(Ailment ailment)
    {
        int id = _random.Next(1, Machines.Count + 1);
        Node victim = _machines[id];

        // The worst moment for transactions, because that marker gets no response.
        _world.RunFor(Recovery, () => _transactions.IsMarkerDue(id));
        var tails = from index in Partitions
                    let log = victim.LogOf(Topic.Name, index)
                    select (log?.HighWatermark ?? 0, log?.LogEndOffset ?? 0);
        var episode = new Episode(id, ailment, _world.Now, [.. tails]);
        TimeSpan duration = ailment switch
        {
            Ailment.Pause => Seconds(2, 7),
            Ailment.Cut => Seconds(2, 8),
            _ => SteadyTransactions.MaxStall + Seconds(1, 3),
        };
        long end = _world.Now + duration.Ticks;
        switch (ailment)
        {
            case Ailment.Pause or Ailment.Freeze:
                victim.Pause(duration);
                break;
            case Ailment.Cut:
                _machines.Isolate(victim, duration);
                break;
            case Ailment.HungDisk:
                victim.Hang(_settings.LogDirectories[0], duration);
                break;
            case Ailment.Starvation:
                Starve(victim, end);
                break;
        }

        _world.RunFor(TimeSpan.FromTicks(Math.Max(0, end - _world.Now)));
        return episode;
    }

    private void Starve(Node victim, long end)
    {
        while (_world.Now < end && _world.Failure is null)
        {
            TimeSpan pause = Seconds(0.2, 0.5);
            victim.Pause(pause);
            _world.RunFor(pause + Seconds(0.02, 0.1));
        }
    }

    private void Settle()
    {
        RequireWrites();
        Require(() => States.All(static state => state?.Isr.Length == Machines.Count), "The replicas do not get in sync.");

        // No promise: a new controller does not know whom its predecessor has deposed.
        _world.Poll(Return, () => States.All(static state => state!.Leader == state.Replicas[0]));
        RequireWrites();
    }

    private void RequireWrites()
    {
        long began = _world.Now;
        Require(
            () => Partitions.All(index => _writer.Receipts.FindLast(receipt => receipt.Partition == index)?.SentAt > began),
            "A partition acknowledges no record with acks=1.");
    }

    private Receipt[] FindLost()
    {
        HashSet<int> stored =
        [
            .. from index in Partitions
               let leader = _machines[_ledger.Find(Topic.Name, index)!.Leader]
               from number in StoredRecords.In(leader.Disk, leader.LogOf(Topic.Name, index)!.DirectoryPath)
               select number,
        ];
        return [.. _writer.Receipts.Where(receipt => !stored.Contains(receipt.Number))];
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
