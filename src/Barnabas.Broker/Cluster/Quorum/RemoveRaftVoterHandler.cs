using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>RemoveRaftVoter: removes a controller from the voters (KIP-853). Thread-safe.</summary>
internal sealed class RemoveRaftVoterHandler(LocalReplica self, IQuorumPeer peer)
    : VoterChangeHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(self, peer)
{
    protected override ValueTask<RemoveRaftVoterResponse?> AnswerAsync(RequestContext context, RemoveRaftVoterRequest request) => ChangeAsync(
        context, request.ClusterId, VoterMessages.Read(request, Self), (remove, _) => VoterMessages.Write(remove, Self));

    protected override RemoveRaftVoterResponse Respond(ErrorCode error, string? message) => new() { ErrorCode = error, ErrorMessage = message };
}
