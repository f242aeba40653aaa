using System.Globalization;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Hosting;

/// <summary>
/// Some features hold every partition of the cluster in one node, outside its memory budget. They refuse to run if the
/// heap is too small, because a full heap would fail the node's clients too. Stateless.
/// </summary>
internal static class HeapNeeds
{
    /// <summary>For the console and the balancer, which hold the description and the logs of each partition.</summary>
    public const int BytesPerSurveyedPartition = 2048;

    /// <summary>For a round of the backup, which holds two restore points, as objects and as JSON.</summary>
    public const int BytesPerSavedPartition = 1024;

    /// <summary>Returns the predicate of a sentence about the feature, or null if the heap may be large enough.</summary>
    public static string? ShortageOf(IEnumerable<TopicImage> topics, int bytesPerPartition, long heapBytes)
    {
        long partitions = topics.Sum(static topic => (long)topic.Partitions.Length);
        long neededBytes = partitions * bytesPerPartition;
        return neededBytes <= heapBytes ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"needs a heap of more than {neededBytes >> 20:N0} MiB for {partitions:N0} partitions, but this node has {heapBytes >> 20:N0} MiB");
    }
}
