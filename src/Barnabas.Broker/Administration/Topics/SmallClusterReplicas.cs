using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Lets a cluster of one or two brokers without configuration files create its internal topics, which have three
/// replicas by Kafka's defaults. Anything that hints at a larger cluster keeps those defaults. If further brokers
/// come all the same, the topics gain their replicas (<see cref="TopicGrowth"/>). Thread-safe.
/// </summary>
internal sealed partial class SmallClusterReplicas(NodeContext context, MetadataPart metadata)
{
    /// <summary>Spares brokers that start together the growth, and the moments with a single replica.</summary>
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(30);

    private const int MarkTimeoutMs = 5_000;
    private const int UsualReplicas = 3;
    private const string MinIsr = "min.isr";

    private readonly ILogger _logger = context.Logging.CreateLogger<SmallClusterReplicas>();
    private bool _hasWarned;

    /// <summary>The configuration from which a topic is created now. A topic with too few replicas is marked first.</summary>
    public async Task<BrokerConfiguration> ForAsync(string topic)
    {
        ClusterImage cluster = metadata.Image().Cluster;
        BrokerConfiguration node = context.Current.Value;
        if (topic == TopicName.ShareGroupState)
        {
            node = FollowOffsetsTopic(node, cluster.Brokers.Count);
        }

        if (context.Options.HasConfigurationFile || InternalTopicSettings.Find(topic, context.Current.Value) is not { } usual)
        {
            return node;
        }

        BrokerConfiguration small = Apply(node, cluster, metadata.Arrivals.QuietTimeOf(cluster));
        short replicas = InternalTopicSettings.Find(topic, small)!.ReplicationFactor;
        if (replicas >= usual.ReplicationFactor)
        {
            return small;
        }

        // A refusal, for lack of rights, must not keep the cluster from working. OutgrownTopics warns then.
        var marked = await ControllerAnswer<IncrementalAlterConfigsResponse>.AskAsync(
            () => metadata.Source.ActiveController.IncrementalAlterConfigsAsync(TopicGrowth.Mark(topic, replicas)),
            MarkTimeoutMs,
            context.Time).ConfigureAwait(false);
        if (marked.Response is null)
        {
            return context.Current.Value;
        }

        if (!Interlocked.Exchange(ref _hasWarned, true))
        {
            LogFewerReplicas(topic, replicas);
        }

        return small;
    }

    /// <summary>Returns the configuration with a replica for each broker, in the keys that are not set.</summary>
    public static BrokerConfiguration Apply(BrokerConfiguration node, ClusterImage cluster, TimeSpan quiet)
    {
        if (!node.ExpectsOtherNodes || !IsComplete(node, cluster, quiet))
        {
            return node;
        }

        string replicas = cluster.Brokers.Count.ToString(CultureInfo.InvariantCulture);
        var minimums = SingleNodeReplicas.Keys.Where(static key => key.EndsWith(MinIsr, StringComparison.Ordinal));

        // Whoever has set a topic's replication factor keeps Kafka's minimum for it.
        var lowered = minimums.Where(key => node.TextOf(key[..^MinIsr.Length] + "replication.factor") is null);
        return node.WithDefault(lowered, "1").WithDefault(SingleNodeReplicas.Keys.Except(minimums), replicas);
    }

    /// <summary>
    /// A configuration from before share groups lowers only the offsets topic's replicas for a small cluster. The share
    /// state follows that, unless the cluster has enough brokers for the default.
    /// </summary>
    public static BrokerConfiguration FollowOffsetsTopic(BrokerConfiguration node, int brokers)
    {
        string factor = SharingConfigs.ShareCoordinatorStateTopicReplicationFactor.Name;
        if (brokers >= UsualReplicas || node.OffsetsTopicReplicationFactor >= UsualReplicas || node.TextOf(factor) is not null)
        {
            return node;
        }

        return node.WithDefault([factor], node.OffsetsTopicReplicationFactor.ToString(CultureInfo.InvariantCulture))
            .WithDefault([SharingConfigs.ShareCoordinatorStateTopicMinIsr.Name], "1");
    }

    private static bool IsComplete(BrokerConfiguration node, ClusterImage cluster, TimeSpan quiet)
    {
        // Brokers that are down stay registered, so an outage never lowers the number.
        int brokers = cluster.Brokers.Count;

        // A cluster on ZooKeeper has none, and always had Kafka's defaults.
        int controllers = Math.Max(node.QuorumVoters.Count, cluster.Controllers.Count);
        if (controllers is 0 or >= UsualReplicas || brokers is 0 or >= UsualReplicas)
        {
            return false;
        }

        int[] wanted = [node.DefaultReplicationFactor, .. SingleNodeReplicas.Keys.Select(key => NumberOf(node.TextOf(key)))];
        bool isPair = node.QuorumVoters.Count == 2 && node.QuorumVoters.All(voter => cluster.Broker(voter.Id) is not null);
        return wanted.Max() <= brokers && (isPair || quiet >= Wait);
    }

    private static int NumberOf(string? text) => int.TryParse(text, CultureInfo.InvariantCulture, out int number) ? number : 0;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Internal topics such as {Topic} get the replication factor {Replicas}, because no more brokers have registered. "
            + "They gain replicas when further brokers join")]
    private partial void LogFewerReplicas(string topic, short replicas);
}
