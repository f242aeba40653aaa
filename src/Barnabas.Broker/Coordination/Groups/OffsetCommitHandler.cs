using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using OffsetCommitRequestPartition = Barnabas.Protocol.Messages.OffsetCommitRequest.OffsetCommitRequestPartition;
using OffsetCommitRequestTopic = Barnabas.Protocol.Messages.OffsetCommitRequest.OffsetCommitRequestTopic;
using OffsetCommitResponseTopic = Barnabas.Protocol.Messages.OffsetCommitResponse.OffsetCommitResponseTopic;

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
        var existing = Existing(context, request.Topics, image(), response);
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
                    context.Change?.OldOffsets = OffsetResets.OffsetsOf(shard, decision.Topics, request.GroupId, reset);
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
                topic.TopicId = byId ? topic.TopicId : Guid.Empty;
                response.Add(topic);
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
        List<OffsetCommitRequestTopic> existing = new(asked.Count);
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

            topic.Name = known.Name;
            RefuseUnknownPartitions(response, topic, known);
            topic.TopicId = known.Id;
            if (topic.Partitions.Count > 0)
            {
                existing.Add(topic);
            }
        }

        return existing;
    }

    /// <summary>Removes those partitions from the request.</summary>
    private static void RefuseUnknownPartitions(ResponseBuilder response, OffsetCommitRequestTopic topic, TopicImage known)
    {
        List<OffsetCommitRequestPartition> partitions = topic.Partitions;
        List<OffsetCommitRequestPartition>? unknown = null;
        int kept = 0;
        for (int i = 0; i < partitions.Count; i++)
        {
            if (known.Partition(partitions[i].PartitionIndex) is null)
            {
                (unknown ??= []).Add(partitions[i]);
            }
            else
            {
                partitions[kept++] = partitions[i];
            }
        }

        if (unknown is not null)
        {
            partitions.RemoveRange(kept, unknown.Count);
            Refuse(response, topic, unknown, ErrorCode.UnknownTopicOrPartition);
        }
    }

    private static void Refuse(ResponseBuilder response, OffsetCommitRequestTopic topic, List<OffsetCommitRequestPartition> partitions, ErrorCode error)
    {
        var refused = new OffsetCommitResponseTopic { Name = topic.Name, TopicId = topic.TopicId };
        foreach (var partition in partitions)
        {
            refused.Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
        }

        response.Add(refused);
    }

    /// <summary>Lists each topic once. From the second topic on it needs a table, because a request can name tens of thousands.</summary>
    private sealed class ResponseBuilder
    {
        private Dictionary<(string, Guid), OffsetCommitResponseTopic>? _topics;

        public OffsetCommitResponse Message { get; } = new();

        public void Add(OffsetCommitResponseTopic topic)
        {
            if (Message.Topics is [var first, ..])
            {
                _topics ??= new() { [(first.Name, first.TopicId)] = first };
                if (!_topics.TryAdd((topic.Name, topic.TopicId), topic))
                {
                    _topics[(topic.Name, topic.TopicId)].Partitions.AddRange(topic.Partitions);
                    return;
                }
            }

            Message.Topics.Add(topic);
        }
    }
}
