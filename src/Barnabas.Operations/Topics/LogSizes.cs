using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.History;

namespace Barnabas.Operations.Topics;

/// <summary>Asks a broker for the sizes of its logs, on its disks and in the object store. Thread-safe.</summary>
internal sealed class LogSizes(AdminClient admin, TimeProvider time, TimeSpan timeout)
{
    /// <summary><c>Remote</c> counts what is only in the store, and is null if the broker does not tell.</summary>
    /// <exception cref="OperationCanceledException">Also if the broker does not respond in time.</exception>
    public async Task<Dictionary<TopicPartition, (long Local, long? Remote)>> OfAsync(int broker, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        using var answer = await admin.Cluster.AskAsync(broker, ApiKey.DescribeLogDirs, RemoteSizes.RequestFor, either.Token).ConfigureAwait(false);
        Dictionary<TopicPartition, (long, long?)> sizes = [];
        foreach (var topic in answer.Response.Results.SelectMany(static directory => directory.Topics))
        {
            foreach (var log in topic.Partitions.Where(static log => !log.IsFutureKey))
            {
                sizes[new TopicPartition(topic.Name, log.PartitionIndex)] = (log.PartitionSize, RemoteSizes.Of(answer.Response, log));
            }
        }

        return sizes;
    }
}
