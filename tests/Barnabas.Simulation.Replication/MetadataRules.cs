using Barnabas.Metadata.Images;

namespace Barnabas.Simulation.Replication;

/// <summary>What has to be true of a partition in the metadata after every decision of the controller.</summary>
internal static class MetadataRules
{
    /// <summary>The brokers that may lead a partition, now or after the next election.</summary>
    public static IEnumerable<int> Members(this PartitionRegistration partition) => partition.Isr.Concat(partition.EligibleLeaderReplicas);

    /// <summary>The replicas that remain when a move has ended.</summary>
    public static IEnumerable<int> Target(this PartitionRegistration partition) => partition.Replicas.Except(partition.RemovingReplicas);

    public static void Check(int index, PartitionRegistration partition, MetadataImage image, Settings settings)
    {
        Require(partition.Leader < 0 || partition.Isr.Contains(partition.Leader), "the leader is not in the ISR");
        Require(partition.Leader < 0 || image.Cluster.IsActive(partition.Leader), "the leader is fenced or shutting down");
        Require(partition.Isr.Distinct().Count() == partition.Isr.Length, "a broker is in the ISR twice");
        Require(partition.Members().All(partition.Replicas.Contains), "a broker that is no replica may lead");
        Require(!partition.Isr.Intersect(partition.EligibleLeaderReplicas).Any(), "ISR and ELR overlap");
        Require(partition.EligibleLeaderReplicas.IsEmpty || partition.Isr.Length < settings.MinInSync, "there is an ELR beside a sufficient ISR");
        // Without an ELR, the last member stays to show who may lead when it is back.
        bool isLastMember = !settings.HasElr && partition is { Leader: < 0, Isr.Length: 1 };
        Require(isLastMember || partition.Isr.All(member => image.Cluster.Broker(member)?.Fenced == false), "a fenced broker is in the ISR");

        void Require(bool condition, string otherwise)
        {
            if (!condition)
            {
                throw new InvariantException(
                    $"partition {index}: {otherwise}: leader {partition.Leader}, ISR {string.Join(',', partition.Isr)}, ELR {string.Join(',', partition.EligibleLeaderReplicas)}");
            }
        }
    }
}
