using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>EndQuorumEpoch: the leader of the metadata quorum resigns. See <see cref="EndEpochMessages"/> for the versions. Thread-safe.</summary>
internal sealed class EndQuorumEpochHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<EndQuorumEpochRequest, EndQuorumEpochResponse>
{
    private protected override EndQuorumEpochResponse? Authorize(RequestContext context, EndQuorumEpochRequest request) =>
        context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override async ValueTask<EndQuorumEpochResponse?> AnswerAsync(RequestContext context, EndQuorumEpochRequest request)
    {
        if (EndEpochMessages.Read(request, self, out ErrorCode refusal) is not { } end)
        {
            return new EndQuorumEpochResponse { ErrorCode = refusal };
        }

        return EndEpochMessages.Write(await peer.AskAsync(end).ConfigureAwait(false), context.ApiVersion);
    }
}
