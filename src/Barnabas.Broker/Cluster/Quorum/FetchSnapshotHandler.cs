using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// FetchSnapshot: another node reads a snapshot of the metadata, in chunks. See <see cref="FetchSnapshotMessages"/> for the versions. Thread-safe.
/// </summary>
internal sealed class FetchSnapshotHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<FetchSnapshotRequest, FetchSnapshotResponse>
{
    private protected override FetchSnapshotResponse? Authorize(RequestContext context, FetchSnapshotRequest request) =>
        context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override async ValueTask<FetchSnapshotResponse?> AnswerAsync(RequestContext context, FetchSnapshotRequest request)
    {
        if (FetchSnapshotMessages.Read(request, self, out ErrorCode refusal) is not { } fetch)
        {
            return new FetchSnapshotResponse { ErrorCode = refusal };
        }

        return FetchSnapshotMessages.Write(await peer.AskAsync(fetch).ConfigureAwait(false), fetch, context.ApiVersion);
    }
}
