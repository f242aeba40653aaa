using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups;

/// <summary>
/// LeaveGroup: v1 adds throttling; v3 takes several members at once, including static ones (KIP-345); v5 adds a reason (KIP-800). Thread-safe.
/// </summary>
internal sealed class LeaveGroupHandler(GroupCoordinator groups, EmptyPartitions empty) : GroupApiHandler<LeaveGroupRequest, LeaveGroupResponse>
{
    private protected override LeaveGroupResponse? Authorize(RequestContext context, LeaveGroupRequest request) =>
        context.May(Right.ReadGroup, request.GroupId) ? null : new() { ErrorCode = ErrorCode.GroupAuthorizationFailed };

    protected override async Task<LeaveGroupResponse> AnswerAsync(RequestContext context, LeaveGroupRequest request)
    {
        var origin = OriginOf(context);
        var answer = await groups.AskAsync<LeaveGroupResponse>(request.GroupId, (shard, decision, reply) => shard.Leave(decision, origin, request, reply)).ConfigureAwait(false);
        if (answer.Response is { ErrorCode: ErrorCode.None } left && left.Members.TrueForAll(static member => member.ErrorCode == ErrorCode.None))
        {
            await empty.OnLeftAsync(request.GroupId).ConfigureAwait(false);
        }

        return answer.Response ?? new() { ErrorCode = answer.Error };
    }
}
