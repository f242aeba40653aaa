using Barnabas.Broker.Cluster;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>Sends requests to the active controller when it runs in another process. Thread-safe.</summary>
internal interface IControllerChannel
{
    /// <param name="key">The API of the request.</param>
    /// <param name="request">Creates the request for the highest version that both sides know. May be called again for another controller.</param>
    /// <param name="cancellation">Gives up waiting.</param>
    /// <exception cref="ControllerUnavailableException">No active controller answered in time.</exception>
    Task<TResponse> AskAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation = default)
        where TResponse : class, IResponse, IMessageType<TResponse>, new();
}
