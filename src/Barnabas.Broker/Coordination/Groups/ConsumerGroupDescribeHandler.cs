using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using DescribedGroup = Barnabas.Protocol.Messages.ConsumerGroupDescribeResponse.DescribedGroup;

namespace Barnabas.Broker.Groups;

/// <summary>ConsumerGroupDescribe, for groups of the consumer protocol (KIP-848): v1 shows which members still use the classic protocol. Thread-safe.</summary>
internal sealed class ConsumerGroupDescribeHandler(GroupCoordinator groups) : GroupApiHandler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>
{
    /// <summary>Needs DESCRIBE on each group and on all topics that are assigned in it, which is checked with the group.</summary>
    private protected override ConsumerGroupDescribeResponse? Authorize(RequestContext context, ConsumerGroupDescribeRequest request) => null;

    protected override async Task<ConsumerGroupDescribeResponse> AnswerAsync(RequestContext context, ConsumerGroupDescribeRequest request)
    {
        context.Connection.HasDescribedGroups = true;
        if (!groups.OffersConsumerProtocol)
        {
            return new() { Groups = request.GroupIds.ConvertAll(static id => Refused(id, ErrorCode.UnsupportedVersion)) };
        }

        var described = await GroupsByPartition.AskAsync<ConsumerGroupDescribeResponse, DescribedGroup>(
            groups,
            context.Memory,
            request.GroupIds,
            id => context.May(Right.DescribeGroup, id),
            (shard, decision, ids, reply) =>
            {
                List<DescribedGroup> found =
                    [.. ids.Select(id => id.Length == 0 ? Refused(id, ErrorCode.InvalidGroupId) : shard.Consumers.Describe(id, decision.Topics))];
                if (MemberSilenceField.IsAskedIn(request.UnknownTaggedFields))
                {
                    found.ForEach(group => shard.Silence.AddTo(group, decision));
                }

                decision.Reply(reply, new() { Groups = found });
            },
            static response => response.Groups,
            Refused).ConfigureAwait(false);
        if (request.IncludeAuthorizedOperations)
        {
            foreach (var group in described.Where(static group => group.ErrorCode == ErrorCode.None))
            {
                group.AuthorizedOperations = context.OperationsOnGroup(group.GroupId);
            }
        }

        return new() { Groups = context.Authorizer is null ? described : described.ConvertAll(group => Disclose(context, group)) };
    }

    private static DescribedGroup Disclose(RequestContext context, DescribedGroup group) =>
        group.Members.SelectMany(static member => member.Assignment.TopicPartitions.Concat(member.TargetAssignment.TopicPartitions))
            .DistinctBy(static topic => topic.TopicName)
            .All(topic => context.May(Right.DescribeTopic, topic.TopicName))
            ? group
            : new() { GroupId = group.GroupId, ErrorCode = ErrorCode.TopicAuthorizationFailed, ErrorMessage = "The group reads a topic that the client may not describe." };

    private static DescribedGroup Refused(string id, ErrorCode error) => new() { GroupId = id, ErrorCode = error, ErrorMessage = null };
}
