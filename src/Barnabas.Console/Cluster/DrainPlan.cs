using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Finds a new broker for each replica of one broker, and moves nothing else. Stateless.</summary>
internal static class DrainPlan
{
    /// <summary>Prefers a rack that the partition lacks, then the broker with the fewest replicas.</summary>
    public static List<Move> Of(int drained, PartitionFacts[] partitions, IReadOnlyCollection<BrokerFacts> brokers)
    {
        var load = partitions.SelectMany(static partition => partition.Replicas).CountBy(static broker => broker).ToDictionary();
        var usable = brokers.Where(static broker => broker.Directories?.Any(static directory => !directory.IsOffline && !directory.IsCordoned) == true).ToArray();
        List<Move> moves = [];
        // The move of a partition without a leader could neither finish nor be reverted.
        foreach (var partition in partitions.Where(partition => partition.Leader >= 0 && partition.Replicas.Contains(drained)))
        {
            var racks = brokers.Where(broker => broker.Id != drained && partition.Replicas.Contains(broker.Id)).Select(static broker => broker.Rack).ToHashSet();
            var target = usable.Where(broker => !partition.Replicas.Contains(broker.Id)).MinBy(broker => (racks.Contains(broker.Rack), load.GetValueOrDefault(broker.Id), broker.Id))
                ?? throw new Refusal($"Every usable broker already has a replica of {partition.Topic}-{partition.Index}. Add a broker, or give the partition fewer replicas.");
            load[target.Id] = load.GetValueOrDefault(target.Id) + 1;
            moves.Add(new(partition.Topic, partition.Index, Array.ConvertAll(partition.Replicas, broker => broker == drained ? target.Id : broker), partition.Replicas, partition.Bytes));
        }

        return moves;
    }
}
