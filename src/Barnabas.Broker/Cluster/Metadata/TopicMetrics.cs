using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// Brokers, topics and partitions under the names of kafka_exporter. Its dashboards add the series up, so each comes from one broker: a partition's from its
/// leader, and all others from the active broker with the lowest id. Thread-safe.
/// </summary>
internal sealed class TopicMetrics(int brokerId, Func<MetadataImage> image)
{
    private const string Prefix = "kafka.topic.partition.";

    public void Declare(Instruments instruments)
    {
        instruments.Gauges(
            "kafka.brokers", "Brokers in service.", () => IsFirst(image()) ? [new(image().Cluster.Brokers.Values.Count(static broker => !broker.Fenced))] : []);
        instruments.Gauges(
            "kafka.broker.info",
            "1 for this broker, with the address of its first listener.",
            () => image().Cluster.Broker(brokerId)?.Endpoints is [var first, ..]
                ? [Instruments.Series(1, "id", brokerId, "address", $"{first.Host}:{first.Port}")]
                : []);
        instruments.Gauges(
            "kafka.topic.partitions",
            "Partitions of a topic.",
            () => IsFirst(image()) ? image().Topics.ById.Values.Select(static topic => Instruments.Series(topic.Partitions.Length, "topic", topic.Name)) : []);
        instruments.Gauges(Prefix + "replicas", "Replicas of a partition.", () => Each(Reported(), static state => state.Replicas.Length));
        instruments.Gauges(Prefix + "in_sync_replica", "Replicas in the ISR.", () => Each(Reported(), static state => state.Isr.Length));

        // Trouble comes first, so that the limit on series does not hide it.
        instruments.Gauges(
            Prefix + "leader_is_preferred",
            "1 if the first replica leads, otherwise 0.",
            () => Each(instruments.Highest(Reported(), static one => -IsPreferred(one.State)), IsPreferred));
        instruments.Gauges(
            Prefix + "under_replicated_partition",
            "1 if a replica is not in the ISR, otherwise 0.",
            () => Each(instruments.Highest(Reported(), static one => IsUnderReplicated(one.State)), IsUnderReplicated));
    }

    private static long IsPreferred(PartitionRegistration state) => state.Leader == state.Replicas[0] ? 1 : 0;

    private static long IsUnderReplicated(PartitionRegistration state) => state.Isr.Length < state.Replicas.Length ? 1 : 0;

    private static IEnumerable<Measurement<long>> Each(IEnumerable<NamedPartition> some, Func<PartitionRegistration, long> read) =>
        some.Select(one => Instruments.Series(read(one.State), "topic", one.Topic, "partition", one.Index));

    private bool IsFirst(MetadataImage current) =>
        current.Cluster.Brokers.Values.Where(static broker => !broker.Fenced).Min(static broker => (int?)broker.Id) == brokerId;

    private IEnumerable<NamedPartition> Reported()
    {
        MetadataImage current = image();
        bool isFirst = IsFirst(current);
        foreach (TopicImage topic in current.Topics.ById.Values)
        {
            for (int index = 0; index < topic.Partitions.Length; index++)
            {
                PartitionRegistration state = topic.Partitions[index];
                if (state.Leader == brokerId || (isFirst && state.Leader == PartitionRegistration.NoLeader))
                {
                    yield return new(topic.Name, index, state);
                }
            }
        }
    }

    private readonly record struct NamedPartition(string Topic, int Index, PartitionRegistration State);
}
