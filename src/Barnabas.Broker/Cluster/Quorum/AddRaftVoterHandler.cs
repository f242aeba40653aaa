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

/// <summary>AddRaftVoter: a controller becomes a voter (KIP-853). See <see cref="VoterMessages"/> for the versions. Thread-safe.</summary>
internal sealed class AddRaftVoterHandler(LocalReplica self, IQuorumPeer peer) : ApiHandler<AddRaftVoterRequest, AddRaftVoterResponse>
{
    /// <summary>On a broker, the channel that forwards the request to the leader. A controller rejects the request unless it is the leader.</summary>
    public IControllerChannel? Leader { get; init; }

    private protected override AddRaftVoterResponse? Authorize(RequestContext context, AddRaftVoterRequest request) =>
        context.May(Right.AlterCluster) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed, ErrorMessage = Refusals.OfCluster.Message };

    protected override async ValueTask<AddRaftVoterResponse?> AnswerAsync(RequestContext context, AddRaftVoterRequest request)
    {
        if (VoterMessages.Read(request, self) is not { } add)
        {
            return new() { ErrorCode = ErrorCode.InconsistentClusterId, ErrorMessage = VoterMessages.OtherCluster(request.ClusterId, self) };
        }

        QuorumResponse response = await peer.AskAsync(add).ConfigureAwait(false);
        if (response.Error != ErrorCode.NotLeaderOrFollower || Leader is null)
        {
            return new() { ErrorCode = response.Error, ErrorMessage = (response as VoterResponse)?.Message };
        }

        try
        {
            return await new EnvelopeChannel(Leader, context)
                .AskAsync(ApiKey.AddRaftVoter, version => VoterMessages.Write(add, self, request.TimeoutMs, version)).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            return new() { ErrorCode = ErrorCode.RequestTimedOut, ErrorMessage = failure.Message };
        }
    }
}
