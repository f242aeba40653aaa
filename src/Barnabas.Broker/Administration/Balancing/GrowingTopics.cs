using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Balancing;

/// <summary>Finds the topics to which the balancer should add replicas; see <see cref="DefaultFactor"/>. Stateless.</summary>
internal static class GrowingTopics
{
    /// <summary>Those that could have more replicas, and are not excluded from the balancer.</summary>
    public static IEnumerable<TopicImage> Lagging(MetadataImage image, BrokerConfiguration configuration)
    {
        Func<string, bool>? isExcluded = null;
        foreach (TopicImage topic in DefaultFactor.LaggingIn(image))
        {
            isExcluded ??= Goals.Exclusion(configuration.Get(BalancerConfigs.BalancerExcludeTopics));
            if (!isExcluded(topic.Name))
            {
                yield return topic;
            }
        }
    }

    public static bool MayGrow(INodeMetadata metadata) =>
        DefaultFactor.IsKnownTo(metadata.Image.Cluster, metadata.Quorum.Voters.Select(static voter => voter.NodeId));

    /// <inheritdoc cref="Goals.Growth"/>
    public static Dictionary<string, int> Factors(INodeMetadata metadata, BrokerConfiguration configuration)
    {
        MetadataImage image = metadata.Image;
        int replicas = DefaultFactor.AttainableIn(image.Cluster);
        return MayGrow(metadata) ? Lagging(image, configuration).ToDictionary(static topic => topic.Name, _ => replicas) : [];
    }
}
