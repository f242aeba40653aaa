using Barnabas.Client;
using Barnabas.Client.Administration;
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
        var starts = await ListAsync(LogBound.Start).ConfigureAwait(false);
        var stableEnds = await ListAsync(LogBound.StableEnd).ConfigureAwait(false);
        var ends = await ListAsync(LogBound.End).ConfigureAwait(false);
        return partitions.ToDictionary(
            static partition => partition,
            partition => new LogBounds(starts[partition].Value, stableEnds[partition].Value, ends[partition].Value));

        // Fails at the first error, because a partition without a leader makes each call wait for its timeout.
        async Task<Outcomes<TopicPartition, long>> ListAsync(LogBound bound)
        {
            var offsets = await cluster.OffsetsAsync(partitions, bound).ConfigureAwait(false);
            return offsets.Failures.FirstOrDefault().Value is { } error ? throw error : offsets;
        }
    }
}
