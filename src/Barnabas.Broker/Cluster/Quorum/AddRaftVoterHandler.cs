using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>AddRaftVoter: a controller becomes a voter (KIP-853). See <see cref="VoterMessages"/> for the versions. Thread-safe.</summary>
internal sealed class AddRaftVoterHandler(LocalReplica self, IQuorumPeer peer)
    : VoterChangeHandler<AddRaftVoterRequest, AddRaftVoterResponse>(self, peer)
{
    protected override ValueTask<AddRaftVoterResponse?> AnswerAsync(RequestContext context, AddRaftVoterRequest request) => ChangeAsync(
        context, request.ClusterId, VoterMessages.Read(request, Self), (add, version) => VoterMessages.Write(add, Self, request.TimeoutMs, version));

    protected override AddRaftVoterResponse Respond(ErrorCode error, string? message) => new() { ErrorCode = error, ErrorMessage = message };
}
