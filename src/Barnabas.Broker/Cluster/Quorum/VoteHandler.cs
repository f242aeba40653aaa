using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>Vote: another controller asks for this one's vote. See <see cref="VoteMessages"/> for the versions. Thread-safe.</summary>
internal sealed class VoteHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<VoteRequest, VoteResponse>
{
    private protected override VoteResponse? Authorize(RequestContext context, VoteRequest request) =>
        context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override async ValueTask<VoteResponse?> AnswerAsync(RequestContext context, VoteRequest request)
    {
        if (VoteMessages.Read(request, self, out ErrorCode refusal) is not { } vote)
        {
            return new VoteResponse { ErrorCode = refusal };
        }

        return VoteMessages.Write(await peer.AskAsync(vote).ConfigureAwait(false), context.ApiVersion);
    }
}
