using Barnabas.Broker.Authentication;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tls;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Listeners;

/// <summary>The listeners of a node's broker, or those of its controller, with their TLS, SASL and limits.</summary>
internal sealed class ListenersPart(NodeContext node, bool isOfController, NodeTls tls, BrokerSasl sasl, Func<RequestDispatcher> dispatcher) : NodePart
{
    /// <summary>How long a shutdown waits for requests in progress, including long polls.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Quotas of IP addresses apply only to the broker's listeners.</summary>
    private readonly AddressQuotas? _addresses = isOfController ? null : new(node.Threads, node.Logging.CreateLogger<AddressQuotas>());

    private readonly DynamicListeners? _dynamic = isOfController ? null : new(node, tls, sasl);

    /// <summary>Null before the start, and if the node has no such listener.</summary>
    public SocketServer? Server { get; private set; }

    public override IEnumerable<IMetadataPublisher> Subscribers => _addresses is null ? [] : [_addresses];

    /// <summary>Binds the ports. Those of the broker accept connections only once it has joined its cluster.</summary>
    public override Task StartAsync(CancellationToken cancellation)
    {
        var configuration = node.Configuration;
        ListenerEndpoint[] endpoints = [.. configuration.Listeners.Where(listener => configuration.ControllerListenerNames.Contains(listener.Name) == isOfController)];
        if (endpoints.Length == 0 || !(isOfController || configuration.IsBroker))
        {
            return Task.CompletedTask;
        }

        var server = Server = new(
            ListenerLimits.Of(configuration, _addresses) with
            {
                Threads = node.Threads,
                Bind = node.Options.Bind,
                Tls = name => tls.Of(name).Server!,
                ChecksLogins = true,
            },
            node.Memory,
            sasl.Guard(dispatcher()),
            node.Time,
            node.Logging.CreateLogger<SocketServer>());
        node.Current.Changed += changed => server.ChangeConnectionLimits(ListenerLimits.Of(changed, _addresses));
        server.ChangeConnectionLimits(ListenerLimits.Of(node.Current.Value, _addresses));
        server.Bind(endpoints);
        _dynamic?.Follow(server);
        if (isOfController)
        {
            server.Start();
        }

        return Task.CompletedTask;
    }

    public override void DeclareMetrics(Instruments instruments) => instruments.Adopt(Server?.Metrics.Meter);

    public override Task StopAsync() => Server?.StopAsync(StopTimeout) ?? Task.CompletedTask;

    public override Task KillAsync() => DisposeAsync().AsTask();

    public override ValueTask DisposeAsync() => Server?.DisposeAsync() ?? ValueTask.CompletedTask;
}
