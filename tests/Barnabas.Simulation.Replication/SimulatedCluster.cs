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
    private const int FirstClient = 100;
    private const long JoinLimit = 60_000;
    private const long Chaos = 30_000;

    private readonly Random _random;
    private readonly Faults _faults;
    private Exception? _failure;
    private long _values = 1;
    private long _producerIds;

    private SimulatedCluster(int seed, Mistake mistake, TextWriter? log, bool hasMoves)
    {
        _random = new Random(seed);
        Settings = new Settings(_random, hasMoves);
        Mistake = mistake;
        Trace = new Trace(Events, log);
        log?.WriteLine(Settings);
        Network = new SimulatedNetwork(Events, Settings, Trace, new Random(_random.Next()));
        // A stream of random numbers for each process: one more draw in one of them leaves the others alone.
        Brokers = [.. Enumerable.Range(1, Settings.Brokers).Select(id => new SimulatedBroker(id, this, new Random(_random.Next())))];
        Ledgers = [.. Enumerable.Range(0, Settings.Partitions).Select(index => new Ledger(index, this))];
        Controller = new SimulatedController(this, new Random(_random.Next()));
        _faults = new Faults(this, new Random(_random.Next()));
    }

    public EventQueue Events { get; } = new();

    public Settings Settings { get; }

    public Mistake Mistake { get; }

    public Trace Trace { get; }

    public SimulatedNetwork Network { get; }

    public SimulatedController Controller { get; }

    public IReadOnlyList<SimulatedBroker> Brokers { get; }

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
    public static Outcome Run(int seed, Mistake mistake = Mistake.None, TextWriter? log = null, bool hasMoves = false)
    {
        var context = SynchronizationContext.Current;
        // The real handlers await, and go on at once on this thread only if there is no context.
        SynchronizationContext.SetSynchronizationContext(null);
        var cluster = new SimulatedCluster(seed, mistake, log, hasMoves);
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

    /// <summary>Ends the run because of something that nobody would see otherwise.</summary>
    public void Fail(Exception failure) => _failure ??= failure;

    /// <summary>Called after every event.</summary>
    public void Check()
    {
        if (_failure is not null)
        {
            throw _failure;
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

        foreach (var broker in Brokers)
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
            Producers.Add(new(FirstClient + (3 * i), i, acks: -1, this, new Random(_random.Next())));
            Producers.Add(new(FirstClient + (3 * i) + 1, i, acks: 1, this, new Random(_random.Next())));
            Consumers.Add(new(FirstClient + (3 * i) + 2, i, this, new Random(_random.Next())));
        }

        _faults.Begin();
        if (Settings.HasMoves)
        {
            new Operator(this, new Random(_random.Next())).Begin();
        }

        Events.RunUntil(Events.Now + Chaos);
        new Recovery(this, new Random(_random.Next())).Run();
    }
}
