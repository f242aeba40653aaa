namespace Barnabas.Simulation.Replication;

/// <summary>
/// Elects several leaders of a partition in quick succession, by reordering its replicas and electing the preferred one. Most of them are replaced before they
/// write, often by a broker that has more records of the epoch before.
/// </summary>
internal sealed class Elections(SimulatedCluster cluster, Random random)
{
    private const int LongestRest = 6000, LongestTerm = 100, MostInARow = 4;

    public void Begin() => cluster.DuringChaos(1 + random.Next(LongestRest), () => Elect(random.Next(cluster.Ledgers.Count), 1 + random.Next(MostInARow)));

    private void Elect(int index, int times)
    {
        var partition = cluster.Registered(index);
        int[] candidates = [.. partition.Isr.Where(member => member != partition.Leader)];
        if (times == 0 || candidates.Length == 0 || !partition.AddingReplicas.IsEmpty || !partition.RemovingReplicas.IsEmpty)
        {
            Begin();
            return;
        }

        int leader = candidates[random.Next(candidates.Length)];
        cluster.Trace.Add(0, $"elects {leader}", index);
        cluster.Controller.Reassign(index, [leader, .. partition.Replicas.Where(replica => replica != leader)]);
        cluster.Controller.ElectPreferredLeader(index);
        cluster.DuringChaos(random.Next(2) * random.Next(LongestTerm), () => Elect(index, times - 1));
    }
}
