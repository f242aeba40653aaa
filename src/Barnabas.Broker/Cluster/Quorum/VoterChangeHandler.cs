using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Raft.Wire;

namespace Barnabas.Broker.Quorum;

/// <summary>The base of the handlers that add and remove voters (KIP-853). Thread-safe.</summary>
internal abstract class VoterChangeHandler<TRequest, TResponse>(LocalReplica self, IQuorumPeer peer) : ApiHandler<TRequest, TResponse>
    where TRequest : class, IRequest<TResponse>, IMessageType<TRequest>, new()
    where TResponse : class, IResponse, IMessageType<TResponse>, new()
{
    /// <summary>On a broker, the channel that forwards the request to the leader. A controller rejects the request unless it is the leader.</summary>
    public IControllerChannel? Leader { get; init; }

    protected LocalReplica Self => self;

    private protected override TResponse? Authorize(RequestContext context, TRequest request) =>
        context.May(Right.AlterCluster) ? null : Respond(ErrorCode.ClusterAuthorizationFailed, Refusals.OfCluster.Message);

    protected abstract TResponse Respond(ErrorCode error, string? message);

    /// <summary>The change is null if the request names another cluster.</summary>
    protected async ValueTask<TResponse?> ChangeAsync<TChange>(
        RequestContext context, string? clusterId, TChange? change, Func<TChange, short, TRequest> forwarded)
        where TChange : QuorumRequest
    {
        if (change is null)
        {
            return Respond(ErrorCode.InconsistentClusterId, VoterMessages.OtherCluster(clusterId, self));
        }

        QuorumResponse response = await peer.AskAsync(change).ConfigureAwait(false);
        if (response.Error != ErrorCode.NotLeaderOrFollower || Leader is null)
        {
            return Respond(response.Error, (response as VoterResponse)?.Message);
        }

        try
        {
            return await new EnvelopeChannel(Leader, context)
                .AskAsync<TResponse>(Key, version => forwarded(change, version)).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            return Respond(ErrorCode.RequestTimedOut, failure.Message);
        }
    }
}
