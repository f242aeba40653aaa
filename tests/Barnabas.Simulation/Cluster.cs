using Barnabas.Raft.Voters;

namespace Barnabas.Simulation;

/// <summary>
/// A quorum that lives through one seed: first chaos, in which nothing wrong may happen, then a majority without faults, which has to make progress.
/// </summary>
internal sealed class Cluster
{
    private const long Chaos = 60_000;
    private const long Recovery = 60_000;

    private readonly Random _random;
    private readonly Operator _operator;

    private Cluster(int seed, Sabotage sabotage, TextWriter? log, Settings? settings = null)
    {
        _random = new Random(seed);
        Settings = settings ?? new Settings(_random);
        Sabotage = sabotage;
        Trace = new Trace(log);
        // A stream of random numbers for each node: one more draw in one of them leaves the others alone.
        Nodes = [.. Enumerable.Range(0, Settings.Voters + Settings.Observers).Select(id => new SimulatedNode(id, VotersOf(id), this, new Random(_random.Next())))];
        Network = new SimulatedNetwork(this, new Random(_random.Next()));
        _operator = new Operator(this, new Random(_random.Next()));
        Ledger = new Ledger(Nodes, VotersOf(0), 0, ReplayedState.Empty);
    }

    public EventQueue Events { get; } = new();

    public Settings Settings { get; }

    public Sabotage Sabotage { get; }

    public Trace Trace { get; }

    public IReadOnlyList<SimulatedNode> Nodes { get; }

    public SimulatedNetwork Network { get; }

    public Ledger Ledger { get; }

    /// <summary>Null until the quorum is recovered from one node.</summary>
    public LostMajority? Loss { get; private set; }

    /// <summary>Null unless most voters return from older copies.</summary>
    public RestoredControllers? Rollback { get; set; }

    /// <summary>Runs a seed from beginning to end, or to the first broken promise.</summary>
    /// <param name="seed">Decides everything that happens.</param>
    /// <param name="sabotage">A mistake that the nodes make.</param>
    /// <param name="log">Takes a line for everything that a node does.</param>
    public static Outcome Run(int seed, Sabotage sabotage = Sabotage.None, TextWriter? log = null)
    {
        var cluster = new Cluster(seed, sabotage, log);
        try
        {
            cluster.Live(losesMajority: seed % 5 == 0);
            return new Outcome(seed, cluster.Trace.Hash, null);
        }
        catch (Exception e) when (e is InvariantException or InvalidOperationException)
        {
            // The machine itself throws InvalidOperationException for what it can see.
            return new Outcome(seed, cluster.Trace.Hash, $"FAILED after {cluster.Events.Now} ms: {e.Message}");
        }
    }

    /// <summary>
    /// Lets the leader of a quorum die in which nothing else fails, and returns how many ms later another one has committed something; at least <paramref name="limit"/>
    /// if none has until then.
    /// </summary>
    public static long ReplaceLeader(int seed, long limit)
    {
        const long Calm = 4000;
        var cluster = new Cluster(seed, Sabotage.None, null, Settings.WithoutFaults);
        foreach (SimulatedNode node in cluster.Nodes)
        {
            node.Start();
        }

        cluster.Every(static () => 50, cluster.AppendSomewhere);
        cluster.Events.RunUntil(Calm + cluster._random.Next(1000));
        cluster.Nodes.Single(static node => node.IsLeader).Crash();
        long died = cluster.Events.Now;
        for (long committed = cluster.Ledger.EndOffset; cluster.Ledger.EndOffset == committed && cluster.Events.Now < died + limit;)
        {
            cluster.Events.RunUntil(cluster.Events.Now + 1);
        }

        return cluster.Events.Now - died;
    }

    public Ledger LedgerAt(long offset) => offset >= Loss?.Start ? Loss.Ledger : Ledger;

    public void AppendSomewhere()
    {
        foreach (SimulatedNode leader in Nodes.Where(n => n.IsLeader))
        {
            leader.Append(1 + _random.Next(5));
        }
    }

    /// <summary>Runs until a condition holds, which is checked once a second.</summary>
    public void RunUntil(string failure, long maxWait, Func<bool> isDone)
    {
        for (long waited = 0; !isDone(); waited += 1000)
        {
            if (waited >= maxWait)
            {
                throw new InvariantException($"{failure}; {string.Join("; ", Nodes.Select(node => $"node {node.Id} {node.State}"))}");
            }

            Events.RunUntil(Events.Now + 1000);
        }
    }

    /// <summary>Ends all faults of the network and of these nodes, and starts them.</summary>
    public void HealAll(IEnumerable<SimulatedNode> nodes)
    {
        Network.Heal();
        foreach (SimulatedNode node in nodes)
        {
            node.CrashAfter(-1);
            node.Disk.IsFull = false;
            if (!node.IsRunning)
            {
                node.Start();
            }
        }
    }

    private void Live(bool losesMajority)
    {
        foreach (SimulatedNode node in Nodes)
        {
            node.Start();
        }

        Every(() => 1 + _random.Next(200), AppendSomewhere);
        Every(() => 1 + _random.Next(5000), () => Pick(Nodes).Snapshot());
        Every(() => 1 + _random.Next(2 * Settings.MeanTimeBetweenFaults), Fail);
        Every(() => 1 + _random.Next(2 * Settings.MeanTimeBetweenVoterChanges), _operator.ChangeVoters);
        Events.RunUntil(Chaos / 2);
        if (losesMajority && Nodes.Where(static node => node.Disk.SyncedEndOffset > 0).ToArray() is [_, ..] survivors)
        {
            Loss = new LostMajority(this, Pick(survivors));
        }

        Events.RunUntil(Chaos);
        if (Loss is null)
        {
            Recover();
            new ReplacedControllers(this, _random).Run();
        }
        else
        {
            Loss.Settle();
        }
    }

    private void Every(Func<long> pause, Action action) => Events.In(pause(), () =>
    {
        if (!Network.IsHealed)
        {
            action();
            Every(pause, action);
        }
    });

    private void Fail()
    {
        SimulatedNode node = Pick(Nodes);
        SimulatedNode other = Pick(Nodes);
        switch (_random.Next(11))
        {
            case 0 when node.IsRunning:
                node.Crash();
                break;
            case 1 when node.IsRunning:
                node.CrashAfter(_random.Next(10));
                break;
            case 2 when node.IsRunning:
                node.Pause(_random.Next(5000));
                break;
            case 3:
                Network.Cut(node.Id, other.Id);
                break;
            case 4:
                foreach (SimulatedNode peer in Nodes)
                {
                    Network.Cut(node.Id, peer.Id);
                    Network.Cut(peer.Id, node.Id);
                }

                break;
            case 5:
                Network.Restore();
                break;
            case 6 when node.IsRunning:
                node.Do((machine, now) => machine.Resign(now));
                break;
            case 7 when Loss is null:
                _operator.ReplaceDisk(node);
                break;
            case 8 when node.IsRunning:
                node.Kill();
                break;
            case 9:
                node.Disk.IsFull = true;
                Events.In(_random.Next(20_000), () => node.Disk.IsFull = false);
                break;
            default:
                foreach (SimulatedNode down in Nodes.Where(n => !n.IsRunning))
                {
                    down.Start();
                }

                break;
        }
    }

    /// <summary>A majority of the voters gets a perfect world, the others are gone for good. It must elect a leader and commit what that appends.</summary>
    private void Recover()
    {
        Network.Heal();
        var dead = new List<SimulatedNode>();
        // A change that is under way could still make voters of the nodes that are gone.
        bool isChanging = Nodes.Any(node => node.IsChangingVoters);
        foreach (SimulatedNode node in Nodes.OrderBy(_ => _random.Next()))
        {
            if (!isChanging && _operator.CanDoWithout([.. dead, node]))
            {
                dead.Add(node);
            }
        }

        foreach (SimulatedNode node in dead.Where(n => n.IsRunning))
        {
            node.Crash();
        }

        SimulatedNode[] alive = [.. Nodes.Except(dead)];
        HealAll(alive);
        long before = Ledger.EndOffset;
        for (long time = Chaos; time < Chaos + Recovery; time += 1000)
        {
            Events.RunUntil(time);
            if (Ledger.EndOffset == before)
            {
                AppendSomewhere();
            }
            else if (alive.All(n => n.HighWatermark == Ledger.EndOffset))
            {
                return;
            }
        }

        throw new InvariantException(
            $"a majority without faults made no progress; committed {Ledger.EndOffset}; " + string.Join("; ", alive.Select(n => $"node {n.Id} {n.State}")));
    }

    /// <summary>What a node knows of the voters before its first start. With voters in the log, only they are formatted with it.</summary>
    private VoterState VotersOf(int id)
    {
        IEnumerable<int> voters = Enumerable.Range(0, Settings.Voters);
        return !Settings.IsDynamic ? new VoterState(0, VoterSet.Of(voters))
            : id >= Settings.Voters ? new VoterState(0, VoterSet.Empty)
            : new VoterState(1, new VoterSet(voters.Select(voter => new Voter(new ReplicaKey(voter, SimulatedNode.DirectoryOf(voter, 1))) { MaxKRaftVersion = 1 })));
    }

    private T Pick<T>(IReadOnlyList<T> from) => from[_random.Next(from.Count)];
}
