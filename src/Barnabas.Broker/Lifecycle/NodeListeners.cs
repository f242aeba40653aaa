using Barnabas.Broker.Authentication;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Monitoring;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Network.Serving;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>Binds a node's listeners with their TLS, SASL and limits. Each method returns null if the node has no such listener; the caller owns the server.</summary>
internal sealed class NodeListeners(BrokerOptions options, CurrentConfiguration current, NodeTls tls, BrokerSasl sasl, DiskThreads threads, RequestMetrics metrics)
{
    public SocketServer? BindBroker(HandlerTable handlers, ClientQuotas quotas, AddressQuotas addresses) => Bind(ofController: false, handlers, quotas, addresses);

    public SocketServer? BindController(HandlerTable handlers) => Bind(ofController: true, handlers, null, null);

    private SocketServer? Bind(bool ofController, HandlerTable handlers, ClientQuotas? quotas, AddressQuotas? addresses)
    {
        var configuration = options.Configuration;
        ListenerEndpoint[] endpoints = [.. configuration.Listeners.Where(listener => configuration.ControllerListenerNames.Contains(listener.Name) == ofController)];
        if (endpoints.Length == 0)
        {
            return null;
        }

        var server = new SocketServer(
            ListenerLimits.Of(configuration, addresses) with { Threads = options.Threads, Bind = options.Bind, Tls = name => tls.Of(name).Server!, ChecksLogins = true },
            sasl.Guard(new RequestDispatcher(handlers, options.Logging.CreateLogger<RequestDispatcher>()) { Threads = threads, Quotas = quotas, Metrics = metrics }),
            options.Time,
            options.Logging.CreateLogger<SocketServer>());
        current.Changed += changed => server.ChangeConnectionLimits(ListenerLimits.Of(changed, addresses));
        server.ChangeConnectionLimits(ListenerLimits.Of(current.Value, addresses));
        server.Bind(endpoints);
        return server;
    }
}
