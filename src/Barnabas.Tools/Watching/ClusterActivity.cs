using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Clusters;

namespace Barnabas.Tools.Watching;

/// <summary>
/// The activity in a cluster, computed from several samples. The incoming rate is the growth of the end offsets between the last two samples. The outgoing rate
/// is the growth of committed offsets over all samples, because groups commit only periodically; consumers that commit nothing are not included. Rates are in
/// records per second, or null if there is nothing to compare with. Immutable.
/// </summary>
internal sealed record ClusterActivity
{
    public required ClusterSample Last { get; init; }

    /// <summary>The topics, busiest first.</summary>
    public required ImmutableArray<TopicActivity> Topics { get; init; }

    /// <summary>The groups, largest lag first.</summary>
    public required ImmutableArray<GroupActivity> Groups { get; init; }

    /// <summary>The partitions, largest first.</summary>
    public required ImmutableArray<PartitionSize> Partitions { get; init; }

    public required ImmutableArray<BrokerActivity> Brokers { get; init; }

    public required int UnderReplicated { get; init; }

    public required int WithoutLeader { get; init; }

    /// <summary>How many of <see cref="UnderReplicated"/> belong to internal topics that are not shown.</summary>
    public required int HiddenUnderReplicated { get; init; }

    /// <summary>How many of <see cref="WithoutLeader"/> belong to internal topics that are not shown.</summary>
    public required int HiddenWithoutLeader { get; init; }

    public double? In => Sum(Topics.Select(static topic => topic.In));

    public double? Out => Sum(Topics.Select(static topic => topic.Out));

    /// <param name="samples">At least one sample, in chronological order.</param>
    /// <param name="withInternal">Whether to include internal topics.</param>
    public static ClusterActivity Of(IReadOnlyList<ClusterSample> samples, bool withInternal)
    {
        var last = samples[^1];
        var shown = last.Partitions.Where(pair => withInternal || !pair.Value.IsInternal).ToArray();
        var hidden = last.Partitions.Values.Where(partition => !withInternal && partition.IsInternal).ToArray();
        ReadPartition[] read = [.. last.Groups.Values.SelectMany(group => group.Committed.Keys.Select(partition => new ReadPartition(group.Name, partition, Leaving(group.Name, partition, samples))))];
        return new()
        {
            Last = last,
            Topics =
            [
                .. TopicsOf(shown, read.ToLookup(static one => one.Partition.Topic), samples)
                    .OrderByDescending(static topic => topic.In ?? 0).ThenByDescending(static topic => topic.Out ?? 0).ThenBy(static topic => topic.Name, StringComparer.Ordinal),
            ],
            Groups = [.. GroupsOf(last, read.ToLookup(static one => one.Group)).OrderByDescending(static group => group.Lag).ThenBy(static group => group.Name, StringComparer.Ordinal)],
            Partitions =
            [
                .. shown.Where(static pair => pair.Value.Bytes is not null).Select(static pair => new PartitionSize(pair.Key, pair.Value.Bytes!.Value, pair.Value.End, pair.Value.Leader))
                    .OrderByDescending(static partition => partition.Bytes).ThenBy(static partition => partition.Partition.Topic, StringComparer.Ordinal).ThenBy(static partition => partition.Partition.Partition),
            ],
            Brokers = [.. last.Brokers.OrderBy(static broker => broker.Id).Select(broker => Activity(broker, last))],
            UnderReplicated = last.Partitions.Values.Count(static partition => partition.InSync < partition.Replicas),
            WithoutLeader = last.Partitions.Values.Count(static partition => partition.Leader is null),
            HiddenUnderReplicated = hidden.Count(static partition => partition.InSync < partition.Replicas),
            HiddenWithoutLeader = hidden.Count(static partition => partition.Leader is null),
        };
    }

    /// <summary>Explains a count that is higher than the partitions shown can account for.</summary>
    public static string Internal(int hidden) => hidden == 0 ? "" : $" ({hidden} internal)";

    private static IEnumerable<TopicActivity> TopicsOf(KeyValuePair<TopicPartition, PartitionSample>[] shown, ILookup<string, ReadPartition> read, IReadOnlyList<ClusterSample> samples) =>
        shown.GroupBy(static pair => pair.Key.Topic).Select(topic => new TopicActivity(
            topic.Key, topic.Count(), Sum(topic.Select(pair => Arriving(pair.Key, samples))), Sum(read[topic.Key].Select(static one => one.PerSecond)),
            topic.All(static pair => pair.Value.Bytes is null) ? null : topic.Sum(static pair => pair.Value.Bytes ?? 0)));

    private static IEnumerable<GroupActivity> GroupsOf(ClusterSample last, ILookup<string, ReadPartition> read) =>
        last.Groups.Values.Select(group => group.Figures with { Out = Sum(read[group.Name].Select(static one => one.PerSecond)) });

    private static double? Arriving(TopicPartition partition, IReadOnlyList<ClusterSample> samples)
    {
        if (samples.Count < 2 || samples[^1].Partitions[partition].End is not { } now
            || samples[^2].Partitions.GetValueOrDefault(partition)?.End is not { } before)
        {
            return null;
        }

        return PerSecond(now - before, samples[^1].At - samples[^2].At);
    }

    private static double? Leaving(string group, TopicPartition partition, IReadOnlyList<ClusterSample> samples)
    {
        if (Committed(samples[^1], group, partition) is not { } now)
        {
            return null;
        }

        foreach (var sample in samples.Take(samples.Count - 1))
        {
            if (Committed(sample, group, partition) is { } before)
            {
                return PerSecond(now - before, samples[^1].At - sample.At);
            }
        }

        return null;
    }

    private static long? Committed(ClusterSample sample, string group, TopicPartition partition) =>
        sample.Groups.TryGetValue(group, out var one) && one.Committed.TryGetValue(partition, out long offset) ? offset : null;

    private static BrokerActivity Activity(BrokerNode broker, ClusterSample last)
    {
        var disk = last.Disks.GetValueOrDefault(broker.Id);
        return new(broker, broker.Id == last.Controller, last.Partitions.Values.Count(partition => partition.Leader == broker.Id), disk?.Replicas, disk?.Bytes, disk?.UsableBytes,
            last.Connections.TryGetValue(broker.Id, out int connections) ? connections : null);
    }

    /// <summary>The rate of a change. Offsets that went back count as no change: the topic was recreated or the group was reset.</summary>
    private static double PerSecond(long moved, TimeSpan elapsed) => elapsed <= TimeSpan.Zero ? 0 : Math.Max(0, moved) / elapsed.TotalSeconds;

    private static double? Sum(IEnumerable<double?> rates)
    {
        double? sum = null;
        foreach (double? rate in rates)
        {
            sum = rate is null ? sum : (sum ?? 0) + rate;
        }

        return sum;
    }

    /// <summary>A partition for which a group has committed an offset, and the rate at which that grows.</summary>
    private readonly record struct ReadPartition(string Group, TopicPartition Partition, double? PerSecond);
}
