using Barnabas.Broker.Requests;
using Barnabas.Coordination.Assignors;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using DescribedGroup = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseGroup;
using DescribedPartition = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponsePartition;
using DescribedTopic = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsResponse.DescribeShareGroupOffsetsResponseTopic;
using WantedTopic = Barnabas.Protocol.Messages.DescribeShareGroupOffsetsRequest.DescribeShareGroupOffsetsRequestTopic;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>
/// DescribeShareGroupOffsets: the start offsets of share groups. v1 adds the lag. A partition without state has the start offset -1, also if the group or the
/// topic does not exist. Only a request for all of a group's topics needs the group's coordinator. Thread-safe.
/// </summary>
internal sealed class DescribeShareGroupOffsetsHandler(GroupCoordinator groups, ShareLag lag, Func<MetadataImage> image)
    : GroupApiHandler<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>
{
    /// <summary>Needs DESCRIBE on each group and each topic, which is checked with the group.</summary>
    private protected override DescribeShareGroupOffsetsResponse? Authorize(RequestContext context, DescribeShareGroupOffsetsRequest request) => null;

    protected override async Task<DescribeShareGroupOffsetsResponse> AnswerAsync(RequestContext context, DescribeShareGroupOffsetsRequest request)
    {
        // One group after the other, so that a request cannot start more calls at once than the cluster has partitions.
        DescribeShareGroupOffsetsResponse response = new();
        foreach (var group in request.Groups)
        {
            response.Groups.Add(
                !groups.OffersShareGroups ? new() { GroupId = group.GroupId, ErrorCode = ErrorCode.UnsupportedVersion, ErrorMessage = ShareGroupsPart.Disabled }
                : !context.May(Right.DescribeGroup, group.GroupId) ? new() { GroupId = group.GroupId, ErrorCode = ErrorCode.GroupAuthorizationFailed }
                : group.Topics is { } topics ? await DescribeNamedAsync(context, group.GroupId, topics).ConfigureAwait(false)
                : await DescribeAllAsync(context, group.GroupId).ConfigureAwait(false));
        }

        return response;
    }

    private async Task<DescribedGroup> DescribeAllAsync(RequestContext context, string groupId)
    {
        var answer = await groups.AskAsync<Assignment>(
            groupId, (shard, decision, reply) => decision.Reply(reply, shard.Shares.Offsets.InitializedOf(groupId))).ConfigureAwait(false);
        if (answer.Response is not { } initialized)
        {
            return new() { GroupId = groupId, ErrorCode = answer.Error };
        }

        var known = image().Topics;
        var visible =
            from partitions in initialized.Topics
            let topic = known.Find(partitions.TopicId)
            where topic is not null && context.Has(Right.DescribeTopic, topic.Name)
            select new WantedTopic { TopicName = topic.Name, Partitions = [.. partitions.Partitions] };
        return new() { GroupId = groupId, Topics = await MeasureAsync(groupId, [.. visible], known).ConfigureAwait(false) };
    }

    private async Task<DescribedGroup> DescribeNamedAsync(RequestContext context, string groupId, List<WantedTopic> topics)
    {
        var allowed = topics.ToLookup(topic => context.May(Right.DescribeTopic, topic.TopicName));
        var described = await MeasureAsync(groupId, [.. allowed[true]], image().Topics).ConfigureAwait(false);
        described.AddRange(allowed[false].Select(static topic => new DescribedTopic
        {
            TopicName = topic.TopicName,
            Partitions = topic.Partitions.ConvertAll(static partition => WithoutState(partition, ErrorCode.TopicAuthorizationFailed)),
        }));
        return new() { GroupId = groupId, Topics = described };
    }

    private async Task<List<DescribedTopic>> MeasureAsync(string groupId, List<WantedTopic> topics, TopicsImage known)
    {
        var existing =
            from wanted in topics
            let topic = known.Find(wanted.TopicName)
            from partition in wanted.Partitions
            where partition >= 0 && partition < topic?.Partitions.Length
            select new ShareLag.Queue(new(groupId, topic.Id, partition), topic.Name);
        var measured = (await lag.MeasureAsync([.. existing.Distinct()], Timeout.InfiniteTimeSpan).ConfigureAwait(false))
            .ToDictionary(static progress => progress.Queue.Partition);
        return topics.ConvertAll(topic => new DescribedTopic
        {
            TopicName = topic.TopicName,
            TopicId = known.Find(topic.TopicName)?.Id ?? Guid.Empty,
            Partitions = topic.Partitions.ConvertAll(partition => Describe(partition, measured.GetValueOrDefault(new(topic.TopicName, partition)))),
        });
    }

    /// <summary>Kafka reports an unavailable share coordinator like a partition without state, which hides a backlog from monitoring.</summary>
    private static DescribedPartition Describe(int partition, ShareLag.Progress? progress) => progress?.Summary switch
    {
        null or { Error: ErrorCode.UnknownTopicOrPartition } => WithoutState(partition, ErrorCode.None),
        { Error: ErrorCode.None } summary =>
            new() { PartitionIndex = partition, StartOffset = summary.StartOffset, LeaderEpoch = summary.LeaderEpoch, Lag = progress.Lag ?? -1 },
        var summary => WithoutState(partition, summary.Error, summary.Message),
    };

    private static DescribedPartition WithoutState(int partition, ErrorCode error, string? message = null) => new()
    {
        PartitionIndex = partition,
        StartOffset = -1,
        ErrorCode = error,
        ErrorMessage = error == ErrorCode.None ? null : message ?? error.Facts.Message,
    };
}
