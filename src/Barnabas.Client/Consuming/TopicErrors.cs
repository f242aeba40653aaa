using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Checks each new version of the metadata for topics that this consumer wants but will never be able to read, because the name is invalid or the client is not
/// authorized. A missing topic or partition may still be created: the consumer waits for it, and logs that once. For the application's thread.
/// </summary>
internal sealed class TopicErrors(ClusterClient cluster, Func<IEnumerable<string>> wanted, Func<IEnumerable<TopicPartition>> assigned, ILogger logger)
{
    private readonly HashSet<string> _awaited = new(StringComparer.Ordinal);
    private long _seenVersion = -1;

    /// <exception cref="KafkaException">A topic cannot be read; if there are several, the first by name.</exception>
    public void ThrowIfAny()
    {
        ClusterView view = cluster.View;
        if (view.Version == _seenVersion)
        {
            return;
        }

        _seenVersion = view.Version;
        foreach (string topic in wanted().Distinct().Order(StringComparer.Ordinal))
        {
            ErrorCode error = view.FindTopic(topic)?.Error ?? ErrorCode.None;
            if (error == ErrorCode.TopicAuthorizationFailed)
            {
                // An ACL may be added at any time.
                cluster.RequestUpdate();
            }

            if (error != ErrorCode.None && !error.IsRetriable)
            {
                throw new KafkaException(error, $"{topic}: {error.Facts.Message}");
            }

            if (error == ErrorCode.UnknownTopicOrPartition && _awaited.Add(topic))
            {
                ConsumerLog.AwaitsTopic(logger, topic);
            }
        }

        foreach (TopicPartition partition in assigned())
        {
            if (view.FindTopic(partition.Topic) is { Error: ErrorCode.None } known && known.Find(partition.Partition) is null && _awaited.Add(partition.ToString()))
            {
                ConsumerLog.AwaitsPartition(logger, partition, known.Partitions.Length);
            }
        }
    }
}
