using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Balancing;

/// <summary>The network, as the balancer sees it.</summary>
internal interface IBrokerRequests
{
    const int AnyBroker = -1;

    /// <summary>Sends the request that <paramref name="request"/> makes for the version that both sides know.</summary>
    /// <exception cref="BalancingException">There was no response.</exception>
    Task<T> SendAsync<T>(int broker, ApiKey key, Func<short, IRequest<T>> request)
        where T : class, IResponse, IMessageType<T>, new();

    Task<T> SendAsync<T>(int broker, IRequest<T> request)
        where T : class, IResponse, IMessageType<T>, new() => SendAsync(broker, request.ApiKey, _ => request);
}

/// <summary>A request of the balancer has failed. The round ends, and the next one starts from a new snapshot.</summary>
internal sealed class BalancingException(string message, bool isRetriable, Exception? cause = null) : Exception(message, cause)
{
    public bool IsRetriable => isRetriable;

    public static void ThrowIfFailed(ErrorCode code, string action, string? message = null)
    {
        if (code != ErrorCode.None)
        {
            throw new BalancingException($"Cannot {action}: {Describe(code, message)}.", ErrorTable.Get(code).IsRetriable);
        }
    }

    public static string Describe(ErrorCode code, string? message) =>
        string.IsNullOrEmpty(message) ? ErrorTable.Get(code).Name : $"{ErrorTable.Get(code).Name} ({message.TrimEnd('.')})";
}
