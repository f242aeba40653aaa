using Barnabas.Broker.Configuration;
using Barnabas.Network.Serving;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Listeners;

/// <summary>Translates the configuration into the limits of a socket server. Stateless.</summary>
internal static class ListenerLimits
{
    /// <param name="configuration">The configuration, including its dynamic values.</param>
    /// <param name="addresses">Null for the listeners of a controller, to which these quotas do not apply.</param>
    public static SocketServerOptions Of(BrokerConfiguration configuration, AddressQuotas? addresses) => new()
    {
        OrdersRequests = true,
        SocketRequestMaxBytes = configuration.SocketRequestMaxBytes,
        SaslServerMaxReceiveSize = configuration.SaslServerMaxReceiveSize,
        // Keeps file descriptors free for the logs: clients can wait for a connection, but a log that cannot open its files looks like a failed disk.
        MaxConnections = Math.Min(configuration.MaxConnections, OpenFileLimit.Share),
        MaxConnectionsOfListeners = configuration.MaxConnectionsOfListeners,
        MaxConnectionsPerIp = configuration.MaxConnectionsPerIp,
        MaxConnectionsPerIpOverrides = configuration.MaxConnectionsPerIpOverrides,
        ConnectionsMaxIdle = TimeSpan.FromMilliseconds(configuration.ConnectionsMaxIdleMs),
        QueuedMaxRequests = configuration.QueuedMaxRequests,
        QueuedMaxRequestBytes = configuration.QueuedMaxRequestBytes,
        SocketListenBacklogSize = configuration.SocketListenBacklogSize,
        SocketSendBufferBytes = configuration.SocketSendBufferBytes,
        SocketReceiveBufferBytes = configuration.SocketReceiveBufferBytes,
        Reserve = ReserveOf(configuration, isOfController: addresses is null),
        Rates = new()
        {
            OfServer = configuration.MaxConnectionCreationRate,
            OfListeners = configuration.ConnectionRatesOfListeners,
            ExemptListener = HasClientListener(configuration) ? configuration.InterBrokerListenerName : null,
            OfAddress = address => addresses?.RateOf(address),
            Window = TimeSpan.FromMilliseconds(Math.Max(1, configuration.QuotaWindowNum - 1) * configuration.QuotaWindowMs),
        },
    };

    private static bool HasClientListener(BrokerConfiguration configuration) =>
        configuration.Listeners.Count(listener => !configuration.ControllerListenerNames.Contains(listener.Name)) > 1;

    /// <summary>A listener with a limit of its own counts as shared, so that the limit holds for everybody but the nodes.</summary>
    private static ReserveOptions ReserveOf(BrokerConfiguration configuration, bool isOfController)
    {
        string[] listeners = isOfController ? [.. configuration.ControllerListenerNames] : [configuration.InterBrokerListenerName];
        bool areShared = !(isOfController || HasClientListener(configuration))
            || listeners.Any(configuration.MaxConnectionsOfListeners.ContainsKey);
        return new ReserveOptions(OpenFileLimit.NodeReserve, listeners, areShared);
    }
}
