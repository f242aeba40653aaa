using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// BeginQuorumEpoch: a new leader of the metadata quorum announces itself. See <see cref="BeginEpochMessages"/> for the versions. Thread-safe.
/// </summary>
internal sealed class BeginQuorumEpochHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<BeginQuorumEpochRequest, BeginQuorumEpochResponse>
{
    private protected override BeginQuorumEpochResponse? Authorize(RequestContext context, BeginQuorumEpochRequest request) =>
        context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override async ValueTask<BeginQuorumEpochResponse?> AnswerAsync(RequestContext context, BeginQuorumEpochRequest request)
    {
        if (BeginEpochMessages.Read(request, self, out ErrorCode refusal) is not { } begin)
        {
            return new BeginQuorumEpochResponse { ErrorCode = refusal };
        }

        return BeginEpochMessages.Write(await peer.AskAsync(begin).ConfigureAwait(false), context.ApiVersion);
    }
}
