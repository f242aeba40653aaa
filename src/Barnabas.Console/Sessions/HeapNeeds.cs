using System.Globalization;
using System.Net;
using Barnabas.Metadata.Images;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Sessions;

/// <summary>
/// A node's console holds every partition of the cluster, outside the node's memory budget. It refuses to run if the heap is too small,
/// because a full heap would fail the node's clients too. Stateless.
/// </summary>
internal static class HeapNeeds
{
    public const int BytesPerPartition = 2048;

    /// <exception cref="Refusal">The heap is too small.</exception>
    public static void Require(TopicsImage topics, long heapBytes)
    {
        long partitions = topics.ById.Values.Sum(static topic => (long)topic.Partitions.Length);
        long neededBytes = partitions * BytesPerPartition;
        if (neededBytes > heapBytes)
        {
            string shortage = string.Create(
                CultureInfo.InvariantCulture,
                $"more than {neededBytes >> 20:N0} MiB for {partitions:N0} partitions, but this node has {heapBytes >> 20:N0} MiB");
            throw new Refusal(
                $"The console needs a heap of {shortage}. Run barnabas console --bootstrap-server on another machine, or give the node more memory.",
                HttpStatusCode.ServiceUnavailable);
        }
    }
}
