using Barnabas.Raft.Voters;

namespace Barnabas.Simulation;

/// <summary>
/// A last act: most voters return from older copies of their disks, and write a second history. No node may mix the two
/// histories, and a node may give up its own history only by setting its log aside.
/// </summary>
internal sealed class RestoredControllers(Cluster cluster, Random random, VoterSet voters)
{
    private const long MaxWait = 120_000;

    private readonly HashSet<SimulatedNode> _setAside = [];
    private Ledger? _second;

    /// <summary>The offset up to which both histories are the same.</summary>
    public long Fork { get; } = cluster.Ledger.EndOffset;

    public void Run()
    {
        SimulatedNode[] restored = [.. voters.Ids.OrderBy(_ => random.Next()).Take((voters.Ids.Count / 2) + 1).Select(id => cluster.Nodes[id])];
        SimulatedNode[] newer = [.. cluster.Nodes.Except(restored)];
        SimulatedDisk[] copies = [.. restored.Select(static node => node.Disk.Copy())];
        _second = cluster.Ledger.Fork();
        if (random.Next(2) == 0)
        {
            // The second history then repeats an epoch, often with another leader.
            Array.ForEach([.. cluster.Nodes], static node => node.Crash());
            cluster.HealAll(cluster.Nodes);
        }

        Grow([.. cluster.Nodes], "the first history does not grow");
        Array.ForEach([.. cluster.Nodes], static node => node.Crash());
        for (int i = 0; i < restored.Length; i++)
        {
            restored[i].Restore(copies[i], _second);
        }

        cluster.HealAll(restored);
        Grow(restored, "the restored voters commit nothing");

        // A newer voter with a later epoch may win instead. Most voters then start empty, and may have to wait for an operator.
        cluster.HealAll(newer);
        RunUntil("a node keeps a history that the leader lacks", () =>
        {
            RestartLeaderFor(newer.Where(node => !voters.Contains(node.Self.Key)));
            return _setAside.IsSupersetOf(newer) || _setAside.Overlaps(restored);
        });
        if (!_setAside.Overlaps(restored))
        {
            Grow([.. cluster.Nodes], "a node that has set its log aside does not follow");
        }
    }

    /// <summary>Does what a node does when its leader has the same beginning, but lacks committed records.</summary>
    public void SetAside(SimulatedNode node)
    {
        _setAside.Add(node);
        node.StartWithoutLog(VoterSet.Of(voters.Ids), node.SecondLedger is null ? _second : null);
    }

    /// <summary>In Kafka's protocol, an observer waits until the voters have reached its epoch. Each restart of the leader adds one.</summary>
    private void RestartLeaderFor(IEnumerable<SimulatedNode> observers)
    {
        if (cluster.Nodes.FirstOrDefault(static node => node.IsLeader) is { } leader
            && observers.Any(node => node.Disk.Election?.LeaderEpoch > leader.Disk.Election!.LeaderEpoch))
        {
            leader.Kill();
            leader.Start();
        }
    }

    private void Grow(SimulatedNode[] nodes, string failure)
    {
        long end = nodes.Max(static node => node.Disk.EndOffset) + random.Next(20);
        RunUntil(failure, () =>
        {
            bool hasGrown = nodes.All(node => node.HighWatermark > end);
            cluster.AppendSomewhere();
            return hasGrown;
        });
        Array.ForEach([.. nodes.Where(_ => random.Next(2) == 0)], static node => node.Snapshot());
    }

    private void RunUntil(string failure, Func<bool> isDone) => cluster.RunUntil(failure, MaxWait, isDone);
}
