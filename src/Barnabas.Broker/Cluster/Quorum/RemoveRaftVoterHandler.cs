using Barnabas.Broker.Cluster;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>RemoveRaftVoter: removes a controller from the voters (KIP-853). Thread-safe.</summary>
internal sealed class RemoveRaftVoterHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<RemoveRaftVoterRequest, RemoveRaftVoterResponse>
{
    /// <summary>On a broker, the channel that forwards the request to the leader. A controller rejects the request unless it is the leader.</summary>
    public IControllerChannel? Leader { get; init; }

    private protected override RemoveRaftVoterResponse? Authorize(RequestContext context, RemoveRaftVoterRequest request) =>
        context.May(Right.AlterCluster) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed, ErrorMessage = Refusals.OfCluster.Message };

    protected override async ValueTask<RemoveRaftVoterResponse?> AnswerAsync(RequestContext context, RemoveRaftVoterRequest request)
    {
        if (VoterMessages.Read(request, self) is not { } remove)
        {
            return new() { ErrorCode = ErrorCode.InconsistentClusterId, ErrorMessage = VoterMessages.OtherCluster(request.ClusterId, self) };
        }

        QuorumResponse response = await peer.AskAsync(remove).ConfigureAwait(false);
        if (response.Error != ErrorCode.NotLeaderOrFollower || Leader is null)
        {
            return new() { ErrorCode = response.Error, ErrorMessage = (response as VoterResponse)?.Message };
        }

        try
        {
            return await new EnvelopeChannel(Leader, context)
                .AskAsync(ApiKey.RemoveRaftVoter, _ => VoterMessages.Write(remove, self)).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            return new() { ErrorCode = ErrorCode.RequestTimedOut, ErrorMessage = failure.Message };
        }
    }
}
