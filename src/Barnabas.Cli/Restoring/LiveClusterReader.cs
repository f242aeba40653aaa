using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;

namespace Barnabas.Cli.Restoring;

/// <summary>Asks running brokers for what a backup is compared with. Stateless.</summary>
internal static class LiveClusterReader
{
    public static async Task<LiveCluster> ReadAsync(AdminClient admin, CancellationToken cancellation)
    {
        var cluster = await admin.DescribeClusterAsync(null, cancellation).ConfigureAwait(false);
        var listed = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true }, cancellation).ConfigureAwait(false);
        var described = await admin.DescribeTopicsAsync(listed.Select(static topic => topic.Name), null, cancellation).ConfigureAwait(false);

        // A topic may have been deleted since the listing.
        TopicDescription[] topics =
        [
            .. from outcome in described.Values
               where outcome.Error?.Code != ErrorCode.UnknownTopicOrPartition
               select outcome.EnsureSuccess(),
        ];
        var led = from topic in topics
                  from partition in topic.Partitions
                  where partition.Leader is not null
                  select new TopicPartition(topic.Name, partition.Partition);
        var ends = await admin.ListOffsetsAsync(led.ToDictionary(static id => id, static _ => OffsetSpec.Latest), null, cancellation)
            .ConfigureAwait(false);
        return new LiveCluster(cluster.ClusterId, [.. topics.Select(topic => new LiveTopic(topic.Name, topic.Id, [.. EndsOf(topic)]))]);

        IEnumerable<long?> EndsOf(TopicDescription topic) =>
            from index in Enumerable.Range(0, topic.Partitions.Length)
            let end = ends.GetValueOrDefault(new TopicPartition(topic.Name, index))
            select end is { IsSuccess: true } ? end.Value.Offset : (long?)null;
    }
}
