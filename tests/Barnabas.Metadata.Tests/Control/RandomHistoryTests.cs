using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>What holds for every partition after each step of a random history.</summary>
public sealed class RandomHistoryTests
{
    private const int Histories = 100;
    private const int Steps = 100;

    [Fact]
    [Slow]
    public void Partitions_are_sound_whatever_happens_to_the_brokers()
    {
        for (int seed = 0; seed < Histories; seed++)
        {
            var cluster = new RandomCluster(seed);
            var history = new List<string>();
            MetadataImage before = cluster.Image;
            while (history.Count < Steps)
            {
                history.Add(cluster.Step());
                string[] faults = [.. FaultsOf(cluster.Image), .. FaultsBetween(before, cluster.Image)];
                Assert.True(faults.Length == 0, $"Seed {seed}: {string.Join("; ", faults)}\nafter {string.Join("\n", history.TakeLast(20))}");
                before = cluster.Image;
            }
        }
    }

    private static IEnumerable<string> FaultsOf(MetadataImage image) =>
        from topic in image.Topics.ById.Values
        from pair in topic.Partitions.Select(static (partition, id) => (partition, id))
        from fault in FaultsOf(image, topic.Name, pair.partition)
        select $"{topic.Name}-{pair.id} {fault}: {Describe(pair.partition)}";

    private static IEnumerable<string> FaultsOf(MetadataImage image, string topic, PartitionRegistration partition)
    {
        var (isr, elr) = (partition.Isr, partition.EligibleLeaderReplicas);
        bool isElrEnabled = image.Features.IsElrEnabled;
        var configs = image.Configurations.OfTopic(topic);
        if (partition.Leader >= 0 && !(isr.Contains(partition.Leader) && MayLead(partition.Leader)))
        {
            yield return "has a leader that is dead or out of sync";
        }

        // Without ELR the last member stays, because only it has every acknowledged record.
        bool isLastMember = !isElrEnabled && isr.Length == 1 && partition.Leader < 0;
        if (!isLastMember && isr.Any(replica => !MayLead(replica)))
        {
            yield return "has a dead replica in its ISR";
        }

        if (isr.Intersect(elr).Any() || isr.Concat(elr).Except(partition.Replicas).Any())
        {
            yield return "has an ISR and ELR that overlap or have others than its replicas";
        }

        if (!elr.IsEmpty && (!isElrEnabled || isr.Length >= Math.Min(int.Parse(configs["min.insync.replicas"]), partition.Replicas.Length)))
        {
            yield return "has an ELR that it does not need";
        }

        if (partition.AddingReplicas.Intersect(partition.RemovingReplicas).Any())
        {
            yield return "is in a move that cannot end";
        }

        // An unclean election may wait until the next interval is over.
        var candidates = !isr.IsEmpty ? isr : !elr.IsEmpty ? elr : partition.LastKnownElr;
        if (partition.Leader < 0 && candidates.Any(MayLead))
        {
            yield return "has no leader although it could";
        }

        bool MayLead(int replica) => RandomCluster.CanServe(image, partition, replica);
    }

    private static IEnumerable<string> FaultsBetween(MetadataImage before, MetadataImage after) =>
        from topic in after.Topics.ById.Values
        from id in Enumerable.Range(0, topic.Partitions.Length)
        let old = before.Topics.Partition(topic.Id, id)
        let now = topic.Partitions[id]
        where old is not null && old != now
        where now.PartitionEpoch <= old.PartitionEpoch || now.LeaderEpoch < old.LeaderEpoch || (now.Leader != old.Leader && now.LeaderEpoch == old.LeaderEpoch)
        select $"{topic.Name}-{id} has epochs that do not grow: {Describe(old)} to {Describe(now)}";

    private static string Describe(PartitionRegistration partition) =>
        $"leader {partition.Leader}, replicas {string.Join(',', partition.Replicas)}, isr {string.Join(',', partition.Isr)}, "
        + $"elr {string.Join(',', partition.EligibleLeaderReplicas)}, last known {string.Join(',', partition.LastKnownElr)}, epochs {partition.LeaderEpoch} and {partition.PartitionEpoch}";
}
