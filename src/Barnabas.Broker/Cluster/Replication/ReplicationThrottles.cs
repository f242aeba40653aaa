using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Quotas;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Replication;

/// <summary>
/// The replication throttles of this broker. As a metadata subscriber, after <see cref="CurrentConfiguration"/>, it takes them from the dynamic configuration
/// of brokers and topics. Thread-safe.
/// </summary>
internal sealed class ReplicationThrottles(CurrentConfiguration configuration, TimeProvider time) : IMetadataPublisher
{
    private const string AllReplicas = "*";

    /// <summary>Throttles what this broker sends to followers.</summary>
    public ReplicationThrottle Leader { get; } = new(RateOfReplication(configuration.Value), time);

    /// <summary>Throttles what this broker fetches from leaders.</summary>
    public ReplicationThrottle Follower { get; } = new(RateOfReplication(configuration.Value), time);

    /// <summary>Throttles moves between the log directories of this broker. Applies to all partitions.</summary>
    public ReplicationThrottle Directories { get; } = new(
        new(configuration.Value.AlterLogDirsQuotaWindowNum, configuration.Value.AlterLogDirsQuotaWindowMs), time);

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Configurations is not { } configurations)
        {
            return;
        }

        var current = configuration.Value;
        (Leader.Limit, Follower.Limit, Directories.Limit) = (current.LeaderThrottledRate, current.FollowerThrottledRate, current.AlterLogDirsThrottledRate);
        string[] topics = [.. configurations.ChangedResources.Where(static resource => resource.Type == ConfigResourceType.Topic).Select(static resource => resource.Name)];
        if (topics.Length > 0)
        {
            Update(Leader, TopicConfigs.LeaderReplicationThrottledReplicas.Name, topics, change.Image.Configurations);
            Update(Follower, TopicConfigs.FollowerReplicationThrottledReplicas.Name, topics, change.Image.Configurations);
        }
    }

    private static SampledRate RateOfReplication(BrokerConfiguration configuration) => new(configuration.ReplicationQuotaWindowNum, configuration.ReplicationQuotaWindowMs);

    private void Update(ReplicationThrottle throttle, string key, string[] changed, ConfigurationsImage image)
    {
        var now = throttle.Topics.ToImmutableDictionary(StringComparer.Ordinal).RemoveRange(changed);
        foreach (string topic in changed)
        {
            string[] replicas = image.OfTopic(topic).GetValueOrDefault(key, "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            if (replicas is [AllReplicas])
            {
                now = now.Add(topic, null);
            }
            else if (PartitionsOf(replicas) is { Count: > 0 } partitions)
            {
                now = now.Add(topic, partitions);
            }
        }

        if (now.Count > 0 || throttle.Topics.Count > 0)
        {
            throttle.Topics = now.ToFrozenDictionary(StringComparer.Ordinal);
        }
    }

    /// <summary>Parses a list of partition and broker id pairs.</summary>
    private FrozenSet<int> PartitionsOf(string[] replicas)
    {
        string ending = string.Create(CultureInfo.InvariantCulture, $":{configuration.Value.NodeId}");
        return replicas.Where(replica => replica.EndsWith(ending, StringComparison.Ordinal))
            .Select(replica => int.TryParse(replica.AsSpan(0, replica.Length - ending.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int partition) ? partition : -1)
            .ToFrozenSet();
    }
}
