using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>A cluster's id and topics at one moment. Immutable.</summary>
internal sealed record ClusterFacts(string Id, IReadOnlyDictionary<string, TopicFacts> Topics)
{
    /// <summary>How many brokers are running.</summary>
    public int Brokers { get; init; }

    public bool HasLeader(TopicPartition partition) =>
        Topics.GetValueOrDefault(partition.Topic)?.Leaders is { } leaders && partition.Partition < leaders.Count && leaders[partition.Partition].Broker >= 0;

    /// <summary>Returns the selected topics with their settings.</summary>
    public static async Task<ClusterFacts> ReadAsync(IMirrorSource cluster, Predicate<string> isSelected)
    {
        ClusterFacts before = await cluster.DescribeAsync().ConfigureAwait(false);
        var settings = await cluster.SettingsAsync([.. before.Topics.Keys.Where(name => isSelected(name))]).ConfigureAwait(false);

        // Settings are read by name. Those of a recreated topic, such as a short retention, must not reach the old one's copy.
        ClusterFacts after = await cluster.DescribeAsync().ConfigureAwait(false);
        if (after.Id != before.Id)
        {
            throw new KafkaException(ErrorCode.NetworkException, $"The cluster id of {cluster.Name} has just changed.");
        }

        SortedDictionary<string, TopicFacts> topics = new(StringComparer.Ordinal);
        foreach (var (name, outcome) in settings)
        {
            if (after.Topics.GetValueOrDefault(name) is not { } topic || topic.Id != before.Topics[name].Id)
            {
                continue;
            }

            if (outcome.Error is { IsRetriable: true } transient)
            {
                throw transient;
            }

            topics[name] = outcome.IsSuccess ? topic with { Settings = outcome.Value } : topic with { SettingsError = outcome.Error.Message };
        }

        return after with { Topics = topics };
    }
}

/// <summary>A topic at one moment. Immutable.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Id">Empty if the cluster has no topic ids.</param>
/// <param name="Leaders">By partition.</param>
internal sealed record TopicFacts(string Name, Guid Id, IReadOnlyList<Leader> Leaders)
{
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>The brokers of each partition.</summary>
    public IReadOnlyList<int[]> Replicas { get; init; } = [];

    /// <summary>The lowest of any partition, because a partition has extra replicas while it is reassigned.</summary>
    public int ReplicationFactor => Replicas.Select(static brokers => brokers.Length).DefaultIfEmpty().Min();

    /// <summary>Why the cluster does not show the settings; null if it does.</summary>
    public string? SettingsError { get; init; }

    public IEnumerable<TopicPartition> Partitions => Leaders.Select((_, index) => new TopicPartition(Name, index));

    /// <summary>Null unless the topic is a copy.</summary>
    public MirrorSetting? Mirror => MirrorSetting.Of(Settings);

    public bool HasEnded => Settings.GetValueOrDefault(MirrorSetting.Key) == MirrorSetting.Ended;

    public bool IsCompacted => HasPolicy("compact");

    /// <summary>Whether retention and DeleteRecords apply.</summary>
    public bool AllowsDeletion => HasPolicy("delete");

    public long? Number(string key) =>
        long.TryParse(Settings.GetValueOrDefault(key), CultureInfo.InvariantCulture, out long value) ? value : null;

    private bool HasPolicy(string policy) => Settings.GetValueOrDefault("cleanup.policy", "").Contains(policy, StringComparison.Ordinal);
}

/// <summary>The broker is -1 if the partition has no leader, and the epoch is -1 if the cluster does not report it.</summary>
internal readonly record struct Leader(int Broker, int Epoch);
