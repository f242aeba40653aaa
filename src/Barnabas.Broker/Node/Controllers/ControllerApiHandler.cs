using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>Base class of the handlers for requests from other nodes to the active controller. Any other controller refuses them with NOT_CONTROLLER.</summary>
internal abstract class ControllerApiHandler<TRequest, TResponse> : ApiHandler<TRequest, TResponse>
    where TRequest : class, IRequest, IMessageType<TRequest>, new()
    where TResponse : class, IResponse
{
    private protected override TResponse? Authorize(RequestContext context, TRequest request) =>
        context.May(Right.ClusterAction) ? null : Refuse(ErrorCode.ClusterAuthorizationFailed);

    protected sealed override async ValueTask<TResponse?> AnswerAsync(RequestContext context, TRequest request)
    {
        try
        {
            return await AskAsync(request).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException)
        {
            return Refuse(ErrorCode.NotController);
        }
    }

    protected abstract Task<TResponse> AskAsync(TRequest request);

    protected abstract TResponse Refuse(ErrorCode error);
}
