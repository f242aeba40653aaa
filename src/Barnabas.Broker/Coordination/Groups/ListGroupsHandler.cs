using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups;

/// <summary>
/// ListGroups, for the groups that this broker coordinates: v1 adds throttling; v4 shows states and filters by them (KIP-518); v5 does the same with group
/// types (KIP-848). Thread-safe.
/// </summary>
internal sealed class ListGroupsHandler(GroupCoordinator groups) : GroupApiHandler<ListGroupsRequest, ListGroupsResponse>
{
    /// <summary>Without DESCRIBE on the cluster, groups that the client may not describe are left out.</summary>
    private protected override ListGroupsResponse? Authorize(RequestContext context, ListGroupsRequest request) => null;

    protected override async Task<ListGroupsResponse> AnswerAsync(RequestContext context, ListGroupsRequest request)
    {
        var list = GroupCoordinator.Copying<ListGroupsResponse>(
            context.Memory, GroupSizes.OfList, (shard, decision, reply) => shard.Administration.List(decision, request, reply));
        var answers = await groups.AskAllAsync(context, list).ConfigureAwait(false);
        var response = new ListGroupsResponse { Groups = new(answers.Sum(static answer => answer.Response?.Groups.Count ?? 0)) };
        foreach (var answer in answers)
        {
            var error = answer.Response?.ErrorCode ?? answer.Error;
            if (error != ErrorCode.None)
            {
                return new() { ErrorCode = error };
            }

            response.Groups.AddRange(answer.Response!.Groups);
        }

        if (!context.Has(Right.DescribeCluster))
        {
            response.Groups.RemoveAll(group => !context.Has(Right.DescribeGroup, group.GroupId));
        }

        return response;
    }
}
