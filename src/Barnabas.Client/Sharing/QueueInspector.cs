using System.Globalization;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Sharing;

/// <summary>
/// Asks a share group's coordinator for what fetches do not tell. Each call makes one attempt, and throws
/// <see cref="KafkaException"/> if that fails. Thread-safe.
/// </summary>
internal sealed class QueueInspector(ClusterClient cluster, string group)
{
    private const sbyte GroupResource = 32;
    private const string LimitKey = "share.delivery.count.limit";

    /// <summary>Null if the client may not read the group's settings, or the broker does not report this one.</summary>
    public async Task<int?> DeliveryLimitAsync(CancellationToken cancellation)
    {
        DescribeConfigsRequest request = new()
        {
            Resources = [new() { ResourceType = GroupResource, ResourceName = group, ConfigurationKeys = [LimitKey] }],
        };
        int broker = await cluster.FindCoordinatorAsync(CoordinatorType.Group, group, cancellation).ConfigureAwait(false);
        using var answer = await cluster
            .AskAsync<DescribeConfigsResponse>(broker, ApiKey.DescribeConfigs, _ => request, cancellation, isCoordination: true)
            .ConfigureAwait(false);
        return answer.Response.Results is [{ ErrorCode: ErrorCode.None, Configs: [var config] }]
            && int.TryParse(config.Value, CultureInfo.InvariantCulture, out int limit) ? limit : null;
    }

    /// <summary>The group's unfinished records, including acquired ones, as far as the broker reports them.</summary>
    public async Task<Dictionary<TopicPartition, long>> LagsAsync(CancellationToken cancellation)
    {
        DescribeShareGroupOffsetsRequest request = new() { Groups = [new() { GroupId = group, Topics = null }] };
        int broker = await cluster.FindCoordinatorAsync(CoordinatorType.Group, group, cancellation).ConfigureAwait(false);
        using var answer = await cluster.AskAsync<DescribeShareGroupOffsetsResponse>(
            broker, ApiKey.DescribeShareGroupOffsets, _ => request, cancellation, isCoordination: true).ConfigureAwait(false);
        var lags =
            from described in answer.Response.Groups
            from topic in described.Topics
            from partition in topic.Partitions
            where partition is { ErrorCode: ErrorCode.None, Lag: >= 0 }
            select (new TopicPartition(topic.TopicName, partition.PartitionIndex), partition.Lag);
        return lags.ToDictionary();
    }

    /// <summary>The partitions in which the group has finished all records before an open transaction, with its offset.</summary>
    public async Task<(TopicPartition Partition, long Offset)[]> OpenTransactionsAsync(CancellationToken cancellation)
    {
        var lags = await LagsAsync(cancellation).ConfigureAwait(false);
        TopicPartition[] unfinished = [.. lags.Keys.Where(partition => lags[partition] > 0)];
        var ends = await EndsAsync(unfinished, IsolationLevel.ReadUncommitted, cancellation).ConfigureAwait(false);
        var stable = await EndsAsync(unfinished, IsolationLevel.ReadCommitted, cancellation).ConfigureAwait(false);

        // The stored start offset may trail the finished records, so the lag has to tell.
        return
        [
            .. from partition in unfinished
               where stable.ContainsKey(partition) && lags[partition] <= ends.GetValueOrDefault(partition) - stable[partition]
               select (partition, stable[partition]),
        ];
    }

    /// <summary>The share partitions with unsettled records; null if the broker is not Barnabas.</summary>
    public async Task<IReadOnlyList<QueueStatus>?> StatusesAsync(CancellationToken cancellation)
    {
        var request = new HistoryQuery(HistoryKind.Queues, group).ToRequest();
        int broker = await cluster.FindCoordinatorAsync(CoordinatorType.Group, group, cancellation).ConfigureAwait(false);
        using var answer = await cluster
            .AskAsync<DescribeClusterResponse>(broker, ApiKey.DescribeCluster, _ => request, cancellation, isCoordination: true)
            .ConfigureAwait(false);
        return HistoryReport.Of(answer.Response)?.Queues;
    }

    /// <summary>Leaves out the partitions without a leader, or with an error.</summary>
    private async Task<Dictionary<TopicPartition, long>> EndsAsync(
        IEnumerable<TopicPartition> partitions, IsolationLevel isolation, CancellationToken cancellation)
    {
        ClusterView view = cluster.View;
        List<(TopicPartition, long)> found = [];
        foreach (var led in partitions.Where(key => view.LeaderOf(key) is not null).GroupBy(key => view.LeaderOf(key)!.Id))
        {
            var request = new ListOffsetsRequest { ReplicaId = -1, IsolationLevel = (sbyte)isolation };
            foreach (var topic in led.GroupBy(static key => key.Topic))
            {
                var ends = topic.Select(static key => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = key.Partition, Timestamp = -1 });
                request.Topics.Add(new ListOffsetsRequest.ListOffsetsTopic { Name = topic.Key, Partitions = [.. ends] });
            }

            using var answer = await cluster
                .AskAsync<ListOffsetsResponse>(led.Key, ApiKey.ListOffsets, _ => request, cancellation, isCoordination: true)
                .ConfigureAwait(false);
            found.AddRange(
                from topic in answer.Response.Topics
                from end in topic.Partitions
                where end.ErrorCode == ErrorCode.None
                select (new TopicPartition(topic.Name, end.PartitionIndex), end.Offset));
        }

        return found.ToDictionary();
    }
}
