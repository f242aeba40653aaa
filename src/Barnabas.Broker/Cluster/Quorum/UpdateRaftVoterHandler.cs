using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>UpdateRaftVoter: a voter tells the leader where it listens and what it supports (KIP-853). Thread-safe.</summary>
internal sealed class UpdateRaftVoterHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<UpdateRaftVoterRequest, UpdateRaftVoterResponse>
{
    private protected override UpdateRaftVoterResponse? Authorize(RequestContext context, UpdateRaftVoterRequest request) =>
        context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override async ValueTask<UpdateRaftVoterResponse?> AnswerAsync(RequestContext context, UpdateRaftVoterRequest request) =>
        VoterMessages.Read(request, self) is { } update
            ? VoterMessages.Write(await peer.AskAsync(update).ConfigureAwait(false))
            : new() { ErrorCode = ErrorCode.InconsistentClusterId };
}
