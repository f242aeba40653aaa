namespace Barnabas.Simulation.Replication;

/// <summary>A client of one partition. It asks whichever broker it takes for the leader, with metadata that may be old.</summary>
internal abstract class Client : SimulatedProcess
{
    private readonly Random _random;

    protected Client(int id, int partition, SimulatedCluster cluster, Random random)
        : base(id, cluster.Events)
    {
        Partition = partition;
        Cluster = cluster;
        _random = random;
        Begin();
    }

    public int Partition { get; }

    protected SimulatedCluster Cluster { get; }

    protected Ledger Ledger => Cluster.Ledgers[Partition];

    /// <summary>Does the next thing soon.</summary>
    /// <param name="pause">In ms, on average.</param>
    /// <param name="action">The thing.</param>
    protected void Soon(int pause, Action action) => In(1 + _random.Next(2 * pause), action);

    /// <summary>Returns the leader that some broker knows of; sometimes just any replica, or a process that the leader has replaced.</summary>
    protected SimulatedBroker SomeLeader(int othersOf10 = 0)
    {
        var registered = Cluster.Controller.Image.Topics.Partition(Cluster.TopicId, Partition)!;
        var source = Cluster.Brokers[registered.Replicas[_random.Next(registered.Replicas.Length)] - 1];
        int leader = source.HasJoined && _random.Next(10) >= othersOf10 ? source.Image.Topics.Partition(Cluster.TopicId, Partition)?.Leader ?? -1 : -1;
        var chosen = leader < 0 ? source : Cluster.Brokers[leader - 1];
        return Cluster.Replaced.Find(old => old.Id == chosen.Id && old is { IsRunning: true, IsUnreachable: false }) is { } connected && _random.Next(2) == 0 ? connected : chosen;
    }

    protected int Draw(int limit) => _random.Next(limit);
}
