using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Queues;

/// <summary>Asks the leaders of partitions for the jobs of a share group that keep failing, or to give them up. Stateless.</summary>
internal static class FailingJobs
{
    /// <summary>Every offset of a partition.</summary>
    public static readonly (long First, long Last) All = (0, long.MaxValue);

    /// <summary>Returns the partitions in which a group may have unsettled jobs.</summary>
    /// <exception cref="KafkaException">The group's offsets cannot be read.</exception>
    public static async Task<List<TopicPartition>> UnfinishedAsync(AdminClient admin, string group, CancellationToken cancellation) =>
    [
        .. (await admin.ListShareGroupOffsetsAsync(group, null, null, cancellation).ConfigureAwait(false))
            .Where(static pair => pair.Value is not { IsSuccess: true, Value: null or { Lag: 0 } })
            .Select(static pair => pair.Key)
            .OrderBy(static partition => partition.Topic, StringComparer.Ordinal)
            .ThenBy(static partition => partition.Partition),
    ];

    /// <summary>Returns the jobs that keep failing among the chosen offsets of a partition, after giving them up if asked to.</summary>
    /// <exception cref="KafkaException">The leader cannot be reached, refuses, or does not know the request.</exception>
    public static async Task<List<JobsReply.FailingJobs>> AskAsync(
        AdminClient admin,
        string group,
        TopicPartition partition,
        IEnumerable<(long First, long Last)> chosen,
        bool givesUp,
        CancellationToken cancellation)
    {
        const int Tag = ExtensionTags.FailingJobs;
        var query = new JobsQuery
        {
            GroupId = group,
            Topic = partition.Topic,
            Partition = partition.Partition,
            Chosen = [.. chosen.Select(static some => new JobsQuery.ChosenOffsets { FirstOffset = some.First, LastOffset = some.Last })],
            GivesUp = givesUp,
        };
        var request = new DescribeClusterRequest { UnknownTaggedFields = [ExtensionField.Of(Tag, query)] };
        int leader = await LeaderOfAsync(admin, partition, cancellation).ConfigureAwait(false);
        using var answer = await admin.Cluster
            .AskAsync<DescribeClusterResponse>(leader, ApiKey.DescribeCluster, _ => request, cancellation)
            .ConfigureAwait(false);
        return ExtensionField.Find<JobsReply>(Tag, answer.Response.UnknownTaggedFields) switch
        {
            { ErrorCode: ErrorCode.None } reply => reply.Jobs,
            { } reply => throw new KafkaException(reply.ErrorCode, reply.ErrorMessage ?? reply.ErrorCode.Facts.Message),
            null when answer.Response.ErrorCode == ErrorCode.InvalidRequest =>
                throw new KafkaException(ErrorCode.InvalidRequest, "Too many offsets are chosen. Name ranges instead."),
            null => throw new KafkaException(
                ErrorCode.UnsupportedVersion, $"Broker {leader} does not keep failing jobs: {StatusWords.OtherSoftware}."),
        };
    }

    /// <summary>Counts the jobs that were given up and wait for their dead letters. Ask for their partitions first, which loads them.</summary>
    /// <exception cref="KafkaException">The group's coordinator cannot be reached.</exception>
    public static async Task<long> CountUnwrittenAsync(AdminClient admin, string group, CancellationToken cancellation)
    {
        var queues = await new QueueInspector(admin.Cluster, group).StatusesAsync(cancellation).ConfigureAwait(false);
        return queues?.Sum(static queue => queue.Archiving) ?? 0;
    }

    private static async Task<int> LeaderOfAsync(AdminClient admin, TopicPartition partition, CancellationToken cancellation)
    {
        var described = await admin.DescribeTopicsAsync([partition.Topic], cancellation: cancellation).ConfigureAwait(false);
        var partitions = described[partition.Topic].EnsureSuccess().Partitions;
        if (partition.Partition >= partitions.Length)
        {
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, "The topic has no such partition.");
        }

        await admin.Cluster.RequireBrokersAsync(cancellation).ConfigureAwait(false);
        return partitions[partition.Partition].Leader?.Id
            ?? throw new KafkaException(ErrorCode.LeaderNotAvailable, "The partition has no leader.");
    }
}
