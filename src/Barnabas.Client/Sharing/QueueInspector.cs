using System.Globalization;
using Barnabas.Client.Clusters;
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

    /// <summary>The group's unfinished records, including acquired ones; null if the broker does not report them.</summary>
    public async Task<long?> LagAsync(CancellationToken cancellation)
    {
        DescribeShareGroupOffsetsRequest request = new() { Groups = [new() { GroupId = group, Topics = null }] };
        int broker = await cluster.FindCoordinatorAsync(CoordinatorType.Group, group, cancellation).ConfigureAwait(false);
        using var answer = await cluster.AskAsync<DescribeShareGroupOffsetsResponse>(
            broker, ApiKey.DescribeShareGroupOffsets, _ => request, cancellation, isCoordination: true).ConfigureAwait(false);
        long[] lags =
        [
            .. from described in answer.Response.Groups
               from topic in described.Topics
               from partition in topic.Partitions
               where partition is { ErrorCode: ErrorCode.None, Lag: >= 0 }
               select partition.Lag,
        ];
        return lags.Length == 0 ? null : lags.Sum();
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
}
