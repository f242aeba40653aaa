using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Groups;

/// <summary>
/// DescribeGroups, for classic groups: v1 adds throttling; v3 authorized operations (KIP-430); v4 static members (KIP-345); v6 returns an error with a message
/// for an unknown group (KIP-1043). Thread-safe.
/// </summary>
internal sealed class DescribeGroupsHandler(GroupCoordinator groups) : GroupApiHandler<DescribeGroupsRequest, DescribeGroupsResponse>
{
    /// <summary>Needs DESCRIBE on each group, which is checked with the group.</summary>
    private protected override DescribeGroupsResponse? Authorize(RequestContext context, DescribeGroupsRequest request) => null;

    protected override async Task<DescribeGroupsResponse> AnswerAsync(RequestContext context, DescribeGroupsRequest request)
    {
        context.Connection.HasDescribedGroups = true;
        var origin = OriginOf(context);
        bool wantsSilence = MemberSilenceField.IsAskedIn(request.UnknownTaggedFields);
        var described = await GroupsByPartition.AskAsync<DescribeGroupsResponse, DescribeGroupsResponse.DescribedGroup>(
            groups,
            context.Memory,
            request.Groups,
            id => context.May(Right.DescribeGroup, id),
            (shard, decision, ids, reply) => shard.Administration.Describe(decision, origin, ids, reply, wantsSilence ? shard.Silence : null),
            static response => response.Groups,
            static (id, error) => new() { GroupId = id, ErrorCode = error }).ConfigureAwait(false);
        if (request.IncludeAuthorizedOperations)
        {
            foreach (var group in described.Where(static group => group.ErrorCode == ErrorCode.None))
            {
                group.AuthorizedOperations = context.OperationsOnGroup(group.GroupId);
            }
        }

        return new() { Groups = described };
    }
}
