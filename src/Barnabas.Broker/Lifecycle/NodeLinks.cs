using Barnabas.Client.Clusters;
using Barnabas.Network.Brokers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>How this node connects to other nodes: with the security that their listener of a name asks for. Thread-safe.</summary>
internal sealed class NodeLinks(BrokerOptions options)
{
    /// <summary>Opens bare connections, which are enough to see whether a process is there.</summary>
    public IBrokerDialer Dialer { get; } = options.Dialer ?? new SocketDialer(options.Time);

    /// <summary>The options of links to a listener of other nodes. Callers add their own limits.</summary>
    public BrokerLinkOptions To(string listenerName, string clientId, ILogger logger) => new()
    {
        ClientId = clientId,
        Time = options.Time,
        Dialer = Dialer,
        Logger = logger,
    };
}
