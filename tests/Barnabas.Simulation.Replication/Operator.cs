namespace Barnabas.Simulation.Replication;

/// <summary>Moves partitions to other brokers during the chaos, changes its mind, and elects preferred leaders.</summary>
internal sealed class Operator(SimulatedCluster cluster, Random random)
{
    private const int FewestReplicas = 2, MostReplicas = 4;

    public void Begin()
    {
        // Some operators act faster than brokers read the metadata.
        int longestPause = random.Next(2) == 0 ? 300 : 4000;
        cluster.DuringChaos(1 + random.Next(longestPause), () =>
        {
            Act(random.Next(cluster.Ledgers.Count));
            Begin();
        });
    }

    private void Act(int partition)
    {
        switch (random.Next(5))
        {
            case 0:
                cluster.Trace.Add(0, "elects the preferred leader", partition);
                cluster.Controller.ElectPreferredLeader(partition);
                break;
            case 1:
                cluster.Trace.Add(0, "cancels the move", partition);
                cluster.Controller.Reassign(partition, null);
                break;
            default:
                List<int> target = [.. cluster.Brokers.Select(static broker => broker.Id).OrderBy(_ => random.Next()).Take(random.Next(FewestReplicas, MostReplicas + 1))];
                cluster.Trace.Add(0, $"moves to {string.Join(',', target)}", partition);
                cluster.Controller.Reassign(partition, target);
                break;
        }
    }
}
