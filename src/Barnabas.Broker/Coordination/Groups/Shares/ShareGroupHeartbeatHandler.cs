using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>
/// ShareGroupHeartbeat, the only request that members of a share group send to their coordinator (KIP-932). v1 is the only version. Refused if the cluster's
/// <c>share.version</c> is 0. Thread-safe.
/// </summary>
internal sealed class ShareGroupHeartbeatHandler(GroupCoordinator groups) : GroupApiHandler<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>
{
    private protected override ShareGroupHeartbeatResponse? Authorize(RequestContext context, ShareGroupHeartbeatRequest request) =>
        !context.May(Right.ReadGroup, request.GroupId) ? new() { ErrorCode = ErrorCode.GroupAuthorizationFailed }
        : request.SubscribedTopicNames?.Exists(topic => !context.May(Right.DescribeTopic, topic)) == true
            ? new() { ErrorCode = ErrorCode.TopicAuthorizationFailed }
        : null;

    protected override async Task<ShareGroupHeartbeatResponse> AnswerAsync(RequestContext context, ShareGroupHeartbeatRequest request)
    {
        if (!groups.OffersShareGroups)
        {
            return new() { ErrorCode = ErrorCode.UnsupportedVersion, ErrorMessage = ShareGroupsPart.Disabled };
        }

        var origin = OriginOf(context);
        var decide = groups.WithinBudget<ShareGroupHeartbeatResponse>(
            context.Connection.MemoryOwner,
            request.GroupId,
            shard => GroupGrowth.By(request, shard, origin),
            (shard, decision, reply) => shard.Shares.Heartbeat(decision, origin, request, reply));
        var answer = await groups.AskAsync(request.GroupId, decide).ConfigureAwait(false);
        return answer.Response ?? new() { ErrorCode = answer.Error };
    }
}
