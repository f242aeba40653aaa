using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups;

/// <summary>
/// JoinGroup: v1 adds a separate rebalance timeout; v2 throttling; from v4 on, a new member has to join twice, the second time with the member id from the
/// first response (KIP-394); v5 adds static members (KIP-345); v7 the protocol type in the response; v8 a reason (KIP-800); v9 lets a returning static leader
/// skip the assignment (KIP-814). The response is sent when all members have joined. Thread-safe.
/// </summary>
internal sealed class JoinGroupHandler(GroupCoordinator groups) : GroupApiHandler<JoinGroupRequest, JoinGroupResponse>
{
    private const short FirstVersionWithNullProtocolName = 7;

    private protected override JoinGroupResponse? Authorize(RequestContext context, JoinGroupRequest request) =>
        context.May(Right.ReadGroup, request.GroupId)
            ? null
            : new() { ErrorCode = ErrorCode.GroupAuthorizationFailed, ProtocolName = context.ApiVersion < FirstVersionWithNullProtocolName ? "" : null };

    protected override async Task<JoinGroupResponse> AnswerAsync(RequestContext context, JoinGroupRequest request)
    {
        var origin = SubscriberOf(context);
        var decide = groups.WithinBudget<JoinGroupResponse>(
            context.Connection.MemoryOwner,
            request.GroupId,
            shard => GroupGrowth.By(request, shard, origin),
            (shard, decision, reply) => shard.Join(decision, origin, request, reply));
        var answer = await groups.AskAsync(request.GroupId, decide).ConfigureAwait(false);
        var response = answer.Response ?? new() { ErrorCode = answer.Error };
        response.ProtocolName = context.ApiVersion < FirstVersionWithNullProtocolName ? response.ProtocolName ?? ""
            : response.ProtocolName is "" ? null
            : response.ProtocolName;
        return response;
    }
}
