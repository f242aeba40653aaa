using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>Sends requests to the active controller when it runs in another process. Thread-safe.</summary>
internal interface IControllerChannel
{
    /// <exception cref="ControllerUnavailableException">No active controller responded in time.</exception>
    Task<TResponse> AskAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation = default)
        where TResponse : class, IResponse, IMessageType<TResponse>, new();
}
