using Barnabas.Network.Transports;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Serving;

/// <summary>A bound address where clients connect. Owned by its accept loop.</summary>
internal interface IAcceptor : IDisposable
{
    /// <summary>The endpoint with the port that was actually bound.</summary>
    ListenerEndpoint Endpoint { get; }

    /// <summary>Starts listening. From then on clients can connect, and wait until they are accepted.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">Another socket has started to listen on the port since this one was bound.</exception>
    void Listen();

    /// <summary>Accepts connections until disposed. <paramref name="accepted"/> takes ownership of the transport.</summary>
    Task RunAsync(ConnectionQuotas quotas, Action<ListenerEndpoint, Transport> accepted, TimeProvider time, ILogger logger);
}
