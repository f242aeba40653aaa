using Barnabas.Broker.Balancing;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Status;

/// <summary>Reports the topics that were created for fewer brokers, and have not yet grown. Thread-safe.</summary>
internal sealed class GrowthCheck(TimeProvider time)
{
    /// <summary>Longer than the balancer's interval, so that growth which can go on has started its next move by then.</summary>
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(40);

    private long _lastActive = time.GetTimestamp();

    public void OnChange(MetadataChange change)
    {
        bool hasGrown = change.Delta.Topics?.ChangedTopics.Values
            .Any(topic => topic.HasDefaultFactor || TopicGrowth.MarkOf(topic.Name, change.Image) is not null) == true;
        if (change.Delta.Cluster is not null || hasGrown)
        {
            Volatile.Write(ref _lastActive, time.GetTimestamp());
        }
    }

    /// <summary>A rolling restart waits for growth that is under way. Growth that is stuck may need a restart or an upgrade.</summary>
    public void Run(Inspection inspection, INodeMetadata metadata, BrokerConfiguration configuration)
    {
        MetadataImage image = metadata.Image;
        TopicImage[] topics = configuration.IsBroker ? [.. GrowingTopics.Lagging(image, configuration), .. InternalLagging(image)] : [];
        if (topics.Length == 0)
        {
            return;
        }

        bool isMoving = topics.SelectMany(static topic => topic.Partitions).Any(static partition => !partition.AddingReplicas.IsEmpty);
        bool isStarting = time.GetElapsedTime(Volatile.Read(ref _lastActive)) < MaxPause && GrowingTopics.MayGrow(metadata);
        Problem problem = ProblemKind.TopicsGrowing.Of(
            "Some topics were created for fewer brokers, and do not have all their replicas yet.",
            "The brokers add them, once all controllers run this release. "
            + "`barnabas why balancer --bootstrap-server HOST:PORT` shows the progress, and what is in the way.");
        inspection.Report(problem with
        {
            Partitions = [.. topics.Select(static topic => topic.Name).Order(StringComparer.Ordinal).Select(static name => new PartitionName(name))],
            AllowsRestarts = !isMoving && !isStarting,
        });
    }

    private static IEnumerable<TopicImage> InternalLagging(MetadataImage image)
    {
        int replicas = DefaultFactor.AttainableIn(image.Cluster);
        return InternalTopicSettings.Names.Select(image.Topics.Find).OfType<TopicImage>()
            .Where(topic => TopicGrowth.MarkOf(topic.Name, image) < replicas && DefaultFactor.HasFewer(topic, replicas));
    }
}
