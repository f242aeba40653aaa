namespace Barnabas.Metadata.Control.Placement;

/// <summary>
/// Spreads leaders and replicas over racks and brokers. It takes racks in turn and the brokers of a rack in turn, and starts one further for each
/// partition. The first start is random, so that many small topics are spread too. The first replica is on an unfenced broker; a fenced broker is
/// used only if its rack has no other left. Stateless except for the random source; owned by the controller's loop.
/// </summary>
internal sealed class StripedReplicaPlacer(Random random)
{
    /// <returns>The broker ids of each new partition, preferred leader first, or the reason why placement is impossible.</returns>
    public (IReadOnlyList<IReadOnlyList<int>> Assignments, string? Error) Place(IEnumerable<UsableBroker> brokers, int partitions, int replicationFactor)
    {
        var racks = new RackStripe(brokers, random);
        string? error = Error(racks, replicationFactor);
        if (error is not null)
        {
            return ([], error);
        }

        var assignments = new List<IReadOnlyList<int>>(partitions);
        for (int i = 0; i < partitions; i++)
        {
            assignments.Add(racks.Next(replicationFactor));
        }

        return (assignments, null);
    }

    private static string? Error(RackStripe racks, int replicationFactor)
    {
        if (replicationFactor <= 0)
        {
            return $"Invalid replication factor {replicationFactor}: the replication factor must be positive.";
        }

        if (racks.UnfencedCount == 0)
        {
            return "All brokers are currently fenced.";
        }

        return replicationFactor > racks.BrokerCount
            ? $"The target replication factor of {replicationFactor} cannot be reached because only {racks.BrokerCount} broker(s) are registered "
                + "or some brokers have all their log directories cordoned."
            : null;
    }
}
