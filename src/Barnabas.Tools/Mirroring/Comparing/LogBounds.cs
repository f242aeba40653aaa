using Barnabas.Client;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Comparing;

/// <summary>Where a partition's log begins and ends.</summary>
internal readonly record struct LogBounds(long Start, long StableEnd, long End)
{
    /// <summary>Reads all partitions together, because each call begins with the metadata of whole topics.</summary>
    /// <exception cref="Client.Errors.KafkaException">A partition cannot be read.</exception>
    public static async Task<Dictionary<TopicPartition, LogBounds>> ReadAsync(IMirrorSource cluster, IEnumerable<TopicFacts> topics)
    {
        TopicPartition[] partitions = [.. topics.SelectMany(static topic => topic.Partitions)];
        var starts = await cluster.OffsetsAsync(partitions, LogBound.Start).ConfigureAwait(false);
        var stableEnds = await cluster.OffsetsAsync(partitions, LogBound.StableEnd).ConfigureAwait(false);
        var ends = await cluster.OffsetsAsync(partitions, LogBound.End).ConfigureAwait(false);
        return partitions.ToDictionary(
            static partition => partition,
            partition => new LogBounds(starts[partition].Value, stableEnds[partition].Value, ends[partition].Value));
    }
}
