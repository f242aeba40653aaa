using System.Runtime.ExceptionServices;
using Barnabas.Metadata.Images;

namespace Barnabas.Simulation.Replication;

/// <summary>
/// A cluster that lives through one seed: first chaos (<see cref="Faults"/>), in which nothing wrong may happen, then some brokers without faults, which have to make
/// progress (<see cref="Recovery"/>).
/// </summary>
internal sealed class SimulatedCluster
{
    public const string ClusterId = "MkU3OEVBNTcwNTJENDM2Qg";
    public const string Topic = "t";

    private const int ReplicationFactor = 3;
    private const int FirstClient = 100, FirstTransactionalClient = 200;
    private const long JoinLimit = 60_000;
    private const long Chaos = 30_000;

    private readonly Random _random;

    /// <summary>Everything that <see cref="Situations"/> add draws from this, so a seed without them always runs the same way.</summary>
    private readonly Random _situationRandom;

    private readonly Faults _faults;
    private readonly SimulatedBroker[] _brokers;
    private Exception? _failure;
    private long _values = 1;
    private long _producerIds;

    private SimulatedCluster(int seed, Mistake mistake, TextWriter? log, bool hasMoves, Situations? situations)
    {
        _random = new Random(seed);
        _situationRandom = new Random(new Random(seed).Next());
        var drawn = (Situations)_situationRandom.Next((int)Situations.SickBrokers);

        // Such a run takes twice as long.
        drawn |= seed % 3 == 2 ? Situations.SickBrokers : Situations.None;
        drawn |= seed % 3 == 0 || seed % 12 == 8 ? Situations.SlowFlushes : Situations.None;
        Settings = new Settings(_random, hasMoves, situations ?? drawn);
        Mistake = mistake;
        Trace = new Trace(Events, log);
        log?.WriteLine(Settings);
        Network = new SimulatedNetwork(Events, Settings, Trace, new Random(_random.Next()));
        // A stream of random numbers for each process: one more draw in one of them leaves the others alone.
        _brokers = [.. Enumerable.Range(1, Settings.Brokers).Select(id => new SimulatedBroker(id, this, new Random(_random.Next())))];
        Ledgers = [.. Enumerable.Range(0, Settings.Partitions).Select(index => new Ledger(index, this))];
        Controller = new SimulatedController(this, new Random(_random.Next()));
        _faults = new Faults(this, new Random(_random.Next()));
        SlowFlushes = Settings.Has(Situations.SlowFlushes) ? new SlowFlushes(this, NextSituationRandom()) : null;
    }

    public EventQueue Events { get; } = new();

    public Settings Settings { get; }

    public Mistake Mistake { get; }

    public Trace Trace { get; }

    public SimulatedNetwork Network { get; }

    public SimulatedController Controller { get; }

    /// <summary>Null without that situation.</summary>
    public SlowFlushes? SlowFlushes { get; }

    /// <summary>The newest process of each broker id, in the order of the ids.</summary>
    public IReadOnlyList<SimulatedBroker> Brokers => _brokers;

    /// <summary>Processes that have a successor with the same id.</summary>
    public List<SimulatedBroker> Replaced { get; } = [];

    /// <summary>By partition.</summary>
    public IReadOnlyList<Ledger> Ledgers { get; }

    public List<Producer> Producers { get; } = [];

    public List<Consumer> Consumers { get; } = [];

    public Guid TopicId { get; private set; }

    /// <summary>How long a producer waits before its next batch, in ms on average. In the end slow followers need time to catch up.</summary>
    public int ProducePause => Network.IsHealed ? 500 : 100;

    /// <summary>Runs a seed from beginning to end, or to the first broken promise.</summary>
    /// <param name="seed">Decides everything that happens.</param>
    /// <param name="mistake">A mistake that is built in.</param>
    /// <param name="log">Takes a line for everything that happens.</param>
    /// <param name="hasMoves">Whether partitions are moved between brokers meanwhile.</param>
    /// <param name="situations">Null to let the seed choose them.</param>
    public static Outcome Run(int seed, Mistake mistake = Mistake.None, TextWriter? log = null, bool hasMoves = false, Situations? situations = null)
    {
        var context = SynchronizationContext.Current;
        // The real handlers await, and go on at once on this thread only if there is no context.
        SynchronizationContext.SetSynchronizationContext(null);
        var cluster = new SimulatedCluster(seed, mistake, log, hasMoves, situations);
        try
        {
            cluster.Live();
            return new Outcome(seed, cluster.Trace.Hash, null);
        }
        catch (InvariantException broken)
        {
            return new Outcome(seed, cluster.Trace.Hash, $"FAILED after {cluster.Events.Now} ms: {broken.Message}");
        }
        catch (Exception failure)
        {
            log?.WriteLine(failure);
            return new Outcome(seed, cluster.Trace.Hash, $"FAILED after {cluster.Events.Now} ms: {failure.GetType().Name}: {failure.Message}");
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    public PartitionRegistration Registered(int partition) => Controller.Image.Topics.Partition(TopicId, partition)!;

    public long TakeValues(int count)
    {
        _values += count;
        return _values - count;
    }

    public long NextProducerId() => _producerIds++;

    /// <summary>
    /// With an ELR, nothing is lost while fewer than min.insync.replicas brokers end uncleanly and lack records. So if one of them does, the others stay until it has
    /// caught up.
    /// </summary>
    public bool MayCrash(int broker) => Enumerable.Range(0, Ledgers.Count).All(index =>
        !Registered(index).Replicas.Any(replica => replica != broker && Ledgers[index].HasLost(replica)));

    /// <summary>Whether the controller expects nothing from a broker any more, not even as the last leader of a partition that nobody else may lead.</summary>
    public bool IsOutOfEverything(int broker) => Controller.Image.Cluster.Broker(broker) is { Fenced: true } && Enumerable.Range(0, Ledgers.Count).All(index =>
        !Registered(index).Members().Concat(Registered(index).LastKnownElr).Contains(broker));

    /// <summary>Does something later, unless the chaos is over by then.</summary>
    public void DuringChaos(long delay, Action action) => Events.In(delay, () =>
    {
        if (!Network.IsHealed)
        {
            action();
            Check();
        }
    });

    /// <summary>Starts another process with the id of one that goes on running. Requests for that id go to the new one.</summary>
    public void Replace(SimulatedBroker broker, bool copiesDisk)
    {
        broker.Trace("is replaced");
        broker.IsReplaced = true;
        Replaced.Add(broker);
        var successor = _brokers[broker.Id - 1] = new(broker.Id, this, NextSituationRandom());
        if (copiesDisk)
        {
            successor.CopyDiskOf(broker);
        }
        else
        {
            successor.ReplaceDisk();
        }

        successor.Start();
    }

    /// <summary>Ends the run because of something that nobody would see otherwise.</summary>
    public void Fail(Exception failure) => _failure ??= failure;

    /// <summary>Called after every event.</summary>
    public void Check()
    {
        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }

        if (TopicId != Guid.Empty)
        {
            for (int i = 0; i < Ledgers.Count; i++)
            {
                Ledgers[i].CheckMembers(Registered(i));
            }
        }
    }

    /// <summary>The controller has decided something.</summary>
    public void OnMetadata()
    {
        if (Controller is null)
        {
            return;
        }

        if (TopicId != Guid.Empty)
        {
            for (int i = 0; i < Ledgers.Count; i++)
            {
                MetadataRules.Check(i, Registered(i), Controller.Image, Settings);
            }
        }

        foreach (var broker in Brokers.Concat(Replaced))
        {
            broker.OnMetadata();
        }
    }

    private void Live()
    {
        foreach (var broker in Brokers)
        {
            broker.Start();
        }

        while (!Brokers.All(broker => Controller.Image.Cluster.IsActive(broker.Id)))
        {
            Events.RunUntil(Events.Now + 100);
            if (Events.Now > JoinLimit)
            {
                throw new InvariantException("the brokers did not find together");
            }
        }

        int[] all = [.. Brokers.Select(static broker => broker.Id)];
        Controller.CreateTopic([.. Ledgers.Select(_ => all.OrderBy(_ => _random.Next()).Take(ReplicationFactor).ToArray())]);
        TopicId = Controller.Image.Topics.Find(Topic)!.Id;
        for (int i = 0; i < Ledgers.Count; i++)
        {
            Producers.Add(new IdempotentProducer(FirstClient + (3 * i), i, acks: -1, this, new Random(_random.Next())));
            Producers.Add(new IdempotentProducer(FirstClient + (3 * i) + 1, i, acks: 1, this, new Random(_random.Next())));
            Consumers.Add(new(FirstClient + (3 * i) + 2, i, readsCommitted: false, this, new Random(_random.Next())));
        }

        if (Settings.Has(Situations.SickBrokers))
        {
            var sicknesses = new Sicknesses(this, NextSituationRandom());
            sicknesses.RunSteady();
            sicknesses.Begin();
        }

        _faults.Begin();
        if (Settings.HasMoves)
        {
            new Operator(this, new Random(_random.Next())).Begin();
        }

        BeginSituations();
        Events.RunUntil(Events.Now + Chaos);
        new Recovery(this, new Random(_random.Next())).Run();
    }

    private void BeginSituations()
    {
        for (int i = 0; i < Ledgers.Count && Settings.Has(Situations.Transactions); i++)
        {
            // Two producers, so that transactions overlap.
            Producers.Add(new TransactionalProducer(FirstTransactionalClient + (3 * i), i, this, NextSituationRandom()));
            Producers.Add(new TransactionalProducer(FirstTransactionalClient + (3 * i) + 1, i, this, NextSituationRandom()));
            Consumers.Add(new(FirstTransactionalClient + (3 * i) + 2, i, readsCommitted: true, this, NextSituationRandom()));
        }

        if (Settings.Has(Situations.IdleLeaders))
        {
            new Elections(this, NextSituationRandom()).Begin();
        }

        if (Settings.Has(Situations.ReplacedProcesses))
        {
            new Replacements(this, NextSituationRandom()).Begin();
        }

        if (Settings.Has(Situations.FullDisks))
        {
            new FullDisks(this, NextSituationRandom()).Begin();
        }

        SlowFlushes?.Begin();
    }

    private Random NextSituationRandom() => new(_situationRandom.Next());
}
