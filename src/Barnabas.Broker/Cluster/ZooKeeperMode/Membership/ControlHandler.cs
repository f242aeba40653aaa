using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.ZooKeeperMode.Membership;

/// <summary>Passes a controller's request on to the <see cref="ControlReceiver"/>. Thread-safe.</summary>
internal sealed class ControlHandler<TRequest, TResponse>(short lowestVersion, Func<TRequest, Task<TResponse>> answer, Func<ErrorCode, TResponse> refuse) : ApiHandler<TRequest, TResponse>
    where TRequest : class, IRequest, IMessageType<TRequest>, new()
    where TResponse : class, IResponse
{
    public override short LowestVersion => lowestVersion;

    private protected override TResponse? Authorize(RequestContext context, TRequest request) =>
        context.May(Right.ClusterAction) ? null : refuse(ErrorCode.ClusterAuthorizationFailed);

    protected override async ValueTask<TResponse?> AnswerAsync(RequestContext context, TRequest request)
    {
        try
        {
            return await answer(request).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            // Apache Kafka's controller sends a request again only if its connection breaks.
            throw new ConnectionRefusedException(failure.Message);
        }
    }
}
