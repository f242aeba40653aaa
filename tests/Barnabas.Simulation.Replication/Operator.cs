using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Replication;

/// <summary>Moves partitions to other brokers during the chaos, changes its mind, and elects preferred leaders.</summary>
internal sealed class Operator(SimulatedCluster cluster, Random random)
{
    private const int FewestReplicas = 2, MostReplicas = 4;

    public void Begin()
    {
        // Some operators act faster than brokers read the metadata.
        int longestPause = random.Next(2) == 0 ? 300 : 4000;
        cluster.Events.In(1 + random.Next(longestPause), () =>
        {
            if (!cluster.Network.IsHealed)
            {
                Act(random.Next(cluster.Ledgers.Count));
                cluster.Check();
                Begin();
            }
        });
    }

    private void Act(int partition)
    {
        switch (random.Next(5))
        {
            case 0:
                cluster.Trace.Add(0, "elects the preferred leader", partition);
                cluster.Controller.Decide((controller, _) => controller.ElectLeaders(new() { TopicPartitions = [new() { Topic = SimulatedCluster.Topic, Partitions = [partition] }] }));
                break;
            case 1:
                cluster.Trace.Add(0, "cancels the move", partition);
                Reassign(partition, null);
                break;
            default:
                List<int> target = [.. cluster.Brokers.Select(static broker => broker.Id).OrderBy(_ => random.Next()).Take(random.Next(FewestReplicas, MostReplicas + 1))];
                cluster.Trace.Add(0, $"moves to {string.Join(',', target)}", partition);
                Reassign(partition, target);
                break;
        }
    }

    private void Reassign(int partition, List<int>? target)
    {
        AlterPartitionReassignmentsRequest request = new() { Topics = [new() { Name = SimulatedCluster.Topic, Partitions = [new() { PartitionIndex = partition, Replicas = target }] }] };
        cluster.Controller.Decide((controller, _) => controller.AlterPartitionReassignments(request));
    }
}
