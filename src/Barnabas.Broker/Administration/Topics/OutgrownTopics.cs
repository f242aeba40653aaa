using Barnabas.Broker.Configuration;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Warns of internal topics that have too few replicas for their cluster, and that <see cref="TopicGrowth"/> leaves alone,
/// once in each run of a broker. Runs on the metadata loop.
/// </summary>
internal sealed partial class OutgrownTopics(CurrentConfiguration configuration, ILogger logger) : IMetadataPublisher
{
    private readonly List<string> _unreported = [.. InternalTopicSettings.Names];

    public void OnMetadataChange(MetadataChange change) => _unreported.RemoveAll(topic => TryReport(topic, change.Image));

    private bool TryReport(string topic, MetadataImage image)
    {
        if (image.Topics.Find(topic) is not { Partitions.IsEmpty: false } found
            || InternalTopicSettings.Find(topic, configuration.Value) is not { } usual)
        {
            return false;
        }

        int replicas = found.Partitions.Min(static partition => partition.Replicas.Length);
        int brokers = image.Cluster.Brokers.Count;
        int wanted = Math.Min(usual.ReplicationFactor, brokers);
        if (replicas >= wanted || TopicGrowth.MarkOf(topic, image) < wanted)
        {
            return false;
        }

        LogOutgrown(topic, replicas, brokers, wanted);
        return true;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Topic} has the replication factor {Replicas}, although the cluster now has {Brokers} brokers. "
            + "Add replicas with: barnabas topics --alter --topic {Topic} --replication-factor {Wanted}")]
    private partial void LogOutgrown(string topic, int replicas, int brokers, int wanted);
}
