using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using OffsetCommitRequestPartition = Barnabas.Protocol.Messages.OffsetCommitRequest.OffsetCommitRequestPartition;
using OffsetCommitRequestTopic = Barnabas.Protocol.Messages.OffsetCommitRequest.OffsetCommitRequestTopic;

namespace Barnabas.Broker.Groups;

/// <summary>
/// OffsetCommit: v0 comes from clients without group membership (Kafka kept their offsets in ZooKeeper); v1 adds the member and generation, and a timestamp for
/// each offset; v2 to v4 have a retention time instead; v3 adds throttling; v6 leader epochs (KIP-320); v7 static members (KIP-345); v9 members of the consumer
/// protocol (KIP-848); v10 topic ids. The handler returns the errors for unknown partitions itself. Thread-safe.
/// </summary>
internal sealed class OffsetCommitHandler(GroupCoordinator groups, Func<MetadataImage> image) : GroupApiHandler<OffsetCommitRequest, OffsetCommitResponse>
{
    private const short FirstVersionWithTopicIds = 10;

    /// <summary>Also needs READ on each topic, which is checked with the topic.</summary>
    private protected override OffsetCommitResponse? Authorize(RequestContext context, OffsetCommitRequest request)
    {
        if (context.May(Right.ReadGroup, request.GroupId))
        {
            return null;
        }

        var response = new ResponseBuilder();
        request.Topics.ForEach(topic => Refuse(response, topic, topic.Partitions, ErrorCode.GroupAuthorizationFailed));
        return response.Message;
    }

    protected override async Task<OffsetCommitResponse> AnswerAsync(RequestContext context, OffsetCommitRequest request)
    {
        var response = new ResponseBuilder();
        var asked = request.Topics;
        var existing = Existing(context, asked, image(), response);
        if (existing.Count == 0)
        {
            return response.Message;
        }

        request.Topics = existing;
        var origin = OriginOf(context);
        var decide = groups.WithinBudget<OffsetCommitResponse>(
            context.Connection.MemoryOwner,
            request.GroupId,
            shard => GroupGrowth.By(request, shard),
            (shard, decision, reply) =>
            {
                context.ResetsOffsets = OffsetResets.IsReset(context, request, shard, decision.Topics);
                if (context.ResetsOffsets)
                {
                    var reset = from topic in request.Topics from one in topic.Partitions select (topic.Name, one.PartitionIndex);
                    context.OldOffsets = OffsetResets.OffsetsOf(shard, decision.Topics, request.GroupId, reset);
                }

                shard.Offsets.Commit(decision, origin, request, reply);
            });
        var answer = await groups.AskLoadedAsync(request.GroupId, decide).ConfigureAwait(false);

        // The coordinator got the topics' ids in every version, but the response has them only if the request had.
        bool byId = context.ApiVersion >= FirstVersionWithTopicIds;
        if (answer.Response is { } committed)
        {
            foreach (var topic in committed.Topics)
            {
                response.PartitionsOf(topic.Name, byId ? topic.TopicId : Guid.Empty).AddRange(topic.Partitions);
            }
        }
        else
        {
            foreach (var topic in existing)
            {
                Refuse(response, byId ? topic : new() { Name = topic.Name }, topic.Partitions, answer.Error);
            }
        }

        return response.Message;
    }

    /// <summary>Returns the existing topics and partitions that the client may read, with names and ids filled in. The others get an error in the response.</summary>
    private static List<OffsetCommitRequestTopic> Existing(RequestContext context, List<OffsetCommitRequestTopic> asked, MetadataImage current, ResponseBuilder response)
    {
        bool byId = context.ApiVersion >= FirstVersionWithTopicIds;
        List<OffsetCommitRequestTopic> existing = [];
        foreach (var topic in asked)
        {
            if (context.RefusalOfTopic(Right.ReadTopic, byId ? null : topic.Name, topic.TopicId) is not ErrorCode.None and var refusal)
            {
                Refuse(response, topic, topic.Partitions, refusal);
                continue;
            }

            var known = byId ? current.Topics.Find(topic.TopicId) : current.Topics.Find(topic.Name);
            if (known is null)
            {
                Refuse(response, topic, topic.Partitions, byId ? ErrorCode.UnknownTopicId : ErrorCode.UnknownTopicOrPartition);
                continue;
            }

            var there = topic.Partitions.FindAll(partition => known.Partition(partition.PartitionIndex) is not null);
            if (there.Count < topic.Partitions.Count)
            {
                Refuse(
                    response,
                    new() { Name = known.Name, TopicId = topic.TopicId },
                    topic.Partitions.FindAll(partition => known.Partition(partition.PartitionIndex) is null),
                    ErrorCode.UnknownTopicOrPartition);
            }

            if (there.Count > 0)
            {
                existing.Add(new() { Name = known.Name, TopicId = known.Id, Partitions = there });
            }
        }

        return existing;
    }

    private static void Refuse(ResponseBuilder response, OffsetCommitRequestTopic topic, List<OffsetCommitRequestPartition> partitions, ErrorCode error)
    {
        var refused = response.PartitionsOf(topic.Name, topic.TopicId);
        foreach (var partition in partitions)
        {
            refused.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
        }
    }

    /// <summary>Finds topics by a table, because a request can name tens of thousands.</summary>
    private sealed class ResponseBuilder
    {
        private readonly Dictionary<(string, Guid), OffsetCommitResponse.OffsetCommitResponseTopic> _topics = [];

        public OffsetCommitResponse Message { get; } = new();

        public List<OffsetCommitResponse.OffsetCommitResponsePartition> PartitionsOf(string name, Guid id)
        {
            if (!_topics.TryGetValue((name, id), out var topic))
            {
                topic = new() { Name = name, TopicId = id };
                _topics.Add((name, id), topic);
                Message.Topics.Add(topic);
            }

            return topic.Partitions;
        }
    }
}
