using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Voters;

namespace Barnabas.Simulation;

/// <summary>
/// An operator takes all other voters for lost, and recovers the quorum from one node. They are not: they come and go, and
/// may keep a majority of their own. The recovered history gets its own ledger, which they must never touch.
/// </summary>
internal sealed class LostMajority
{
    private const long Settling = 60_000;

    private readonly Cluster _cluster;
    private readonly int _survivor;
    private readonly int _epoch;

    public LostMajority(Cluster cluster, SimulatedNode survivor)
    {
        _cluster = cluster;
        _survivor = survivor.Id;
        survivor.Crash();
        SimulatedDisk disk = survivor.Disk;
        OffsetAndEpoch snapshot = QuorumRecovery.SnapshotAfter(disk.End, disk.Election?.LeaderEpoch ?? 0);
        if (cluster.Sabotage == Sabotage.RecoverInTheNextEpoch)
        {
            snapshot = snapshot with { Epoch = Math.Max(disk.End.Epoch, disk.Election?.LeaderEpoch ?? 0) + 1 };
        }

        VoterState voters = QuorumRecovery.VotersOf(survivor.Self);
        var state = new ReplayedState((uint)disk.EndOffset);
        disk.RestartAfter(snapshot, state.ToSnapshot(), voters);
        _epoch = snapshot.Epoch;
        Ledger = new Ledger(cluster.Nodes, voters, snapshot.Offset, state);
        Start = snapshot.Offset;
    }

    public Ledger Ledger { get; }

    /// <summary>The first offset of the recovered history.</summary>
    public long Start { get; }

    public bool Began(int epoch) => epoch >= _epoch;

    public bool Includes(SimulatedNode node) => node.Disk.Start.Offset >= Start;

    /// <summary>With the recovered epoch, a log from before could win an election.</summary>
    public void OnElection(SimulatedNode node, int epoch)
    {
        if (Began(epoch) && IsOutdated(node))
        {
            throw new InvariantException($"node {node.Id} entered epoch {epoch} with a log from before the recovery");
        }
    }

    /// <summary>Without faults, every outdated node has to stop by itself. With empty disks they all follow the survivor.</summary>
    public void Settle()
    {
        _cluster.HealAll(_cluster.Nodes);
        RunUntil("an outdated node goes on", () => !_cluster.Nodes.Any(node => node.IsRunning && IsOutdated(node)), () =>
        {
            // A leader, and a node with configured voters, talks only to its voters. The survivor need not be among them.
            foreach (SimulatedNode node in _cluster.Nodes.Where(node => IsOutdated(node)
                && (node.IsLeader || (!node.Disk.Voters.IsDynamic && node.Disk.Voters.Voters.Find(_survivor) is null))))
            {
                node.Kill();
            }
        });
        foreach (SimulatedNode node in _cluster.Nodes.Where(node => !Includes(node)))
        {
            node.ReplaceDisk();
            node.Start();
        }

        long before = Ledger.EndOffset;
        RunUntil(
            "the recovered quorum made no progress",
            () => Ledger.EndOffset > before && _cluster.Nodes.All(node => node.HighWatermark > before),
            _cluster.AppendSomewhere);
    }

    private bool IsOutdated(SimulatedNode node) => node.Disk.EndOffset > 0 && !Includes(node);

    private void RunUntil(string failure, Func<bool> isDone, Action step)
    {
        for (long end = _cluster.Events.Now + Settling; !isDone(); _cluster.Events.RunUntil(_cluster.Events.Now + 1000))
        {
            if (_cluster.Events.Now >= end)
            {
                throw new InvariantException($"{failure}; {string.Join("; ", _cluster.Nodes.Select(node => $"node {node.Id} {node.State}"))}");
            }

            step();
        }
    }
}
