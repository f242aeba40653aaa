using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>Fetch on a controller listener, where it reads the metadata log. See <see cref="FetchMessages"/> for the versions. Thread-safe.</summary>
internal sealed class QuorumFetchHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<FetchRequest, FetchResponse>
{
    private protected override FetchResponse? Authorize(RequestContext context, FetchRequest request) =>
        context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override async ValueTask<FetchResponse?> AnswerAsync(RequestContext context, FetchRequest request)
    {
        if (FetchMessages.Read(request, self, out ErrorCode refusal) is not { } fetch)
        {
            return new FetchResponse { ErrorCode = refusal };
        }

        // The leader may hold the response back until there are new records.
        context.ReleaseBody();
        return FetchMessages.Write(await peer.AskAsync(fetch).ConfigureAwait(false), context.ApiVersion);
    }
}
