using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>
/// Base class of the handlers that hand a client's whole request to the active controller, and respond when this node has applied the change.
/// </summary>
internal abstract class ControllerChangeHandler<TRequest, TResponse>(IClusterController active) : ApiHandler<TRequest, TResponse>
    where TRequest : class, IRequest<TResponse>, IMessageType<TRequest>, new()
    where TResponse : class, IResponse, IMessageType<TResponse>, new()
{
    protected override async ValueTask<TResponse?> AnswerAsync(RequestContext context, TRequest request)
    {
        try
        {
            var change = new ControllerChange<TResponse>(
                request, (controller, now) => Decide(context, request, controller, now.NowMs), (image, response) => IsApplied(image, request, response));
            return await active.For(context).ChangeAsync(change).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            return Refuse(request, new(ErrorCode.NotController, failure.Message));
        }
    }

    /// <summary>Runs on the controller loop, if this node is the active controller.</summary>
    protected abstract ControllerResult<TResponse> Decide(RequestContext context, TRequest request, Controller controller, long nowMs);

    /// <summary>Whether an image reflects the active controller's response. Rejected parts count as applied.</summary>
    protected abstract bool IsApplied(MetadataImage image, TRequest request, TResponse response);

    protected abstract TResponse Refuse(TRequest request, ApiError error);
}
