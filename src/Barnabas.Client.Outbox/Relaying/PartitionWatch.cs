using System.Globalization;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Knows which partitions take no writes. None of them may join a transaction, because the brokers cannot end one without
/// writing to each of its partitions. Used by the relay's loop only.
/// </summary>
internal sealed class PartitionWatch(TimeProvider time)
{
    private const string MinInSyncReplicas = "min.insync.replicas";
    private const sbyte TopicResource = 2;

    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SettingLifetime = TimeSpan.FromSeconds(10);

    /// <summary>Only another stalled transaction can confirm a guess, so it lasts longer.</summary>
    private static readonly TimeSpan GuessLifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Minimum> _minimums = [];

    /// <summary>Why a partition takes no writes; null if it does, or does not exist.</summary>
    public string? ErrorOf(TopicPartition partition, ClusterView view)
    {
        int minimum = _minimums.GetValueOrDefault(partition.Topic)?.Replicas ?? 0;
        return view.FindPartition(partition) switch
        {
            { LeaderId: < 0 } => $"{partition} has no leader.",
            { } state when IsUnderReplicated(state) && state.InSyncReplicas.Length < minimum =>
                $"{partition} has fewer replicas in sync than {MinInSyncReplicas}.",
            _ => null,
        };
    }

    public IEnumerable<TopicPartition> Unwritable(IEnumerable<string> topics, ClusterView view) =>
        from topic in topics
        from state in view.FindTopic(topic)?.Partitions ?? []
        where state.LeaderId < 0 || IsUnderReplicated(state)
        let partition = new TopicPartition(topic, state.Partition)
        where ErrorOf(partition, view) is not null
        select partition;

    /// <summary>Looks up <c>min.insync.replicas</c> for the topics that miss a replica.</summary>
    /// <param name="cluster">The producer's metadata and connections.</param>
    /// <param name="topics">The topics in use.</param>
    /// <param name="isStalled">Whether writes hang. If the setting cannot be read, the missing replicas are then blamed.</param>
    public async Task LearnAsync(ClusterClient cluster, IEnumerable<string> topics, bool isStalled)
    {
        foreach (string topic in topics)
        {
            var partitions = cluster.View.FindTopic(topic)?.Partitions ?? [];
            if (partitions.Where(IsUnderReplicated).Min(static state => (int?)state.InSyncReplicas.Length) is not { } fewest)
            {
                continue;
            }

            if (!_minimums.TryGetValue(topic, out Minimum? known) || time.GetElapsedTime(known.Since) > known.Lifetime)
            {
                known = new Minimum(await ReadAsync(cluster, topic).ConfigureAwait(false), time.GetTimestamp(), SettingLifetime);
            }

            _minimums[topic] = known.Replicas is null && isStalled ? new Minimum(fewest + 1, time.GetTimestamp(), GuessLifetime) : known;
        }
    }

    private static bool IsUnderReplicated(PartitionView state) => state.LeaderId >= 0 && state.InSyncReplicas.Length < state.Replicas.Length;

    /// <summary>Null if the relay lacks the ACL, or gets no response.</summary>
    private async Task<int?> ReadAsync(ClusterClient cluster, string topic)
    {
        using var bound = new CancellationTokenSource(LookupTimeout, time);
        var request = new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = TopicResource, ResourceName = topic, ConfigurationKeys = [MinInSyncReplicas] }],
        };
        try
        {
            DescribeConfigsResponse response = await cluster.SendToAnyAsync(request, bound.Token).ConfigureAwait(false);
            return response.Results is [{ ErrorCode: ErrorCode.None, Configs: [var setting] }]
                && int.TryParse(setting.Value, CultureInfo.InvariantCulture, out int replicas) ? replicas : null;
        }
        catch (Exception failure) when (failure is KafkaException or OperationCanceledException)
        {
            return null;
        }
    }

    private sealed record Minimum(int? Replicas, long Since, TimeSpan Lifetime);
}
