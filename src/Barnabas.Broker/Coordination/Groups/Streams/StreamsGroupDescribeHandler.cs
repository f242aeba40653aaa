using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using DescribedGroup = Barnabas.Protocol.Messages.StreamsGroupDescribeResponse.DescribedGroup;

namespace Barnabas.Broker.Groups.Streams;

/// <summary>
/// StreamsGroupDescribe (KIP-1071): v1 adds the assignor's name, and the description of the topology's processors, which this broker never stores. Thread-safe.
/// </summary>
internal sealed class StreamsGroupDescribeHandler(GroupCoordinator groups, Func<bool> isOffered)
    : GroupApiHandler<StreamsGroupDescribeRequest, StreamsGroupDescribeResponse>
{
    private const sbyte DescriptionNotStored = 1;

    /// <summary>Needs DESCRIBE on each group and on all topics of its topology, which is checked with the group.</summary>
    private protected override StreamsGroupDescribeResponse? Authorize(RequestContext context, StreamsGroupDescribeRequest request) => null;

    protected override async Task<StreamsGroupDescribeResponse> AnswerAsync(RequestContext context, StreamsGroupDescribeRequest request)
    {
        context.Connection.HasDescribedGroups = true;

        // A group that is named twice gets one result, so that a small request cannot multiply a large topology.
        List<string> ids = [.. request.GroupIds.Distinct(StringComparer.Ordinal)];
        if (!isOffered())
        {
            return new() { Groups = ids.ConvertAll(static id => Refused(id, ErrorCode.UnsupportedVersion)) };
        }

        var described = await GroupsByPartition.AskAsync<StreamsGroupDescribeResponse, DescribedGroup>(
            groups,
            context.Memory,
            ids,
            id => context.May(Right.DescribeGroup, id),
            (shard, decision, some, reply) =>
            {
                List<DescribedGroup> found =
                    [.. some.Select(id => id.Length == 0 ? Refused(id, ErrorCode.InvalidGroupId) : shard.Streams.Describe(id, decision.Topics))];
                if (MemberSilenceField.IsAskedIn(request.UnknownTaggedFields))
                {
                    found.ForEach(group => shard.Silence.AddTo(group, decision));
                }

                decision.Reply(reply, new() { Groups = found });
            },
            static response => response.Groups,
            Refused).ConfigureAwait(false);
        foreach (var group in described.Where(static group => group.ErrorCode == ErrorCode.None))
        {
            if (request.IncludeAuthorizedOperations)
            {
                group.AuthorizedOperations = context.OperationsOnGroup(group.GroupId);
            }

            if (request.IncludeTopologyDescription)
            {
                group.TopologyDescriptionStatus = DescriptionNotStored;
            }
        }

        return new() { Groups = context.Authorizer is null ? described : described.ConvertAll(group => Disclose(context, group)) };
    }

    private static DescribedGroup Disclose(RequestContext context, DescribedGroup group) =>
        (group.Topology?.Subtopologies ?? [])
            .SelectMany(static part => part.StateChangelogTopics.Concat(part.RepartitionSourceTopics).Select(static topic => topic.Name)
                .Concat(part.SourceTopics)
                .Concat(part.RepartitionSinkTopics))
            .Distinct(StringComparer.Ordinal)
            .All(topic => context.May(Right.DescribeTopic, topic))
            ? group
            : new()
            {
                GroupId = group.GroupId,
                ErrorCode = ErrorCode.TopicAuthorizationFailed,
                ErrorMessage = "The group uses a topic that the client may not describe.",
            };

    private static DescribedGroup Refused(string id, ErrorCode error) => new() { GroupId = id, ErrorCode = error };
}
