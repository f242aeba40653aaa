using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Membership;

/// <summary>UnregisterBroker (KIP-631): makes the cluster forget a broker that will not come back. Thread-safe.</summary>
internal sealed class UnregisterBrokerHandler(IClusterController controller) : ApiHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>
{
    private protected override UnregisterBrokerResponse? Authorize(RequestContext context, UnregisterBrokerRequest request) =>
        context.May(Right.AlterCluster) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed, ErrorMessage = Refusals.OfCluster.Message };

    protected override async ValueTask<UnregisterBrokerResponse?> AnswerAsync(RequestContext context, UnregisterBrokerRequest request)
    {
        try
        {
            return await controller.For(context).UnregisterBrokerAsync(request).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException)
        {
            return new() { ErrorCode = ErrorCode.NotController };
        }
    }
}
