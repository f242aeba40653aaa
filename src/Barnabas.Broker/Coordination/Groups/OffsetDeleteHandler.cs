using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups;

/// <summary>OffsetDelete (KIP-496): only v0 exists. The handler returns the errors for unknown partitions itself. Thread-safe.</summary>
internal sealed class OffsetDeleteHandler(GroupCoordinator groups, Func<MetadataImage> image) : GroupApiHandler<OffsetDeleteRequest, OffsetDeleteResponse>
{
    /// <summary>Also needs READ on each topic, which is checked with the topic.</summary>
    private protected override OffsetDeleteResponse? Authorize(RequestContext context, OffsetDeleteRequest request) =>
        context.May(Right.DeleteGroup, request.GroupId) ? null : new() { ErrorCode = ErrorCode.GroupAuthorizationFailed };

    protected override async Task<OffsetDeleteResponse> AnswerAsync(RequestContext context, OffsetDeleteRequest request)
    {
        if (request.GroupId.Length == 0)
        {
            return new() { ErrorCode = ErrorCode.InvalidGroupId };
        }

        var missing = TakeMissing(context, request, image());
        var answer = await groups.AskAsync<OffsetDeleteResponse>(request.GroupId, (shard, decision, reply) =>
        {
            var deleted = from topic in request.Topics from one in topic.Partitions select (topic.Name, one.PartitionIndex);
            context.Change?.OldOffsets = OffsetResets.OffsetsOf(shard, decision.Topics, request.GroupId, deleted);
            shard.Offsets.Delete(decision, request, reply);
        }).ConfigureAwait(false);
        var response = answer.Response ?? new() { ErrorCode = answer.Error };
        if (response.ErrorCode != ErrorCode.None)
        {
            return response;
        }

        foreach (var topic in response.Topics)
        {
            if (missing.Find(known => known.Name == topic.Name) is { } known)
            {
                known.Partitions.AddRange(topic.Partitions);
            }
            else
            {
                missing.Add(topic);
            }
        }

        response.Topics = missing;
        return response;
    }

    /// <summary>Removes unknown and forbidden partitions from the request, and returns errors for them.</summary>
    private static List<OffsetDeleteResponse.OffsetDeleteResponseTopic> TakeMissing(RequestContext context, OffsetDeleteRequest request, MetadataImage current)
    {
        List<OffsetDeleteResponse.OffsetDeleteResponseTopic> missing = [];
        foreach (var topic in request.Topics)
        {
            bool isAllowed = context.May(Right.ReadTopic, topic.Name);
            var known = isAllowed ? current.Topics.Find(topic.Name) : null;
            var gone = topic.Partitions.FindAll(partition => known?.Partition(partition.PartitionIndex) is null);
            if (gone.Count > 0 || known is null)
            {
                topic.Partitions.RemoveAll(partition => known?.Partition(partition.PartitionIndex) is null);
                missing.Add(new()
                {
                    Name = topic.Name,
                    Partitions = gone.ConvertAll(partition => new OffsetDeleteResponse.OffsetDeleteResponsePartition
                    {
                        PartitionIndex = partition.PartitionIndex,
                        ErrorCode = isAllowed ? ErrorCode.UnknownTopicOrPartition : ErrorCode.TopicAuthorizationFailed,
                    }),
                });
            }
        }

        request.Topics.RemoveAll(static topic => topic.Partitions.Count == 0);
        return missing;
    }
}
