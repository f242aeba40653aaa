using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Http;
using Barnabas.Monitoring;
using Barnabas.WebConsole.Metrics;
using Barnabas.WebConsole.Registry;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.SignIn;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole;

/// <summary>Everything on a node's HTTP port. The port opens while the broker starts, so it responds during a long recovery too.</summary>
internal sealed class ConsoleServer : IAsyncDisposable
{
    private readonly NodeSessions _sessions;
    private readonly ConsoleSite _site;
    private readonly RegistryPages _registry;
    private readonly bool _isDefault;
    private readonly bool _mayBeOnLoopback;
    private HttpPort _port = null!;

    private ConsoleServer(
        HttpAddress address, HttpsLayer? tls, BrokerConfiguration configuration, Func<KafkaBroker?> broker, TimeProvider time, ILoggerFactory logging)
    {
        var logger = logging.CreateLogger<ConsoleServer>();
        var table = new SessionTable(address.HasTls, broker, time, logger);
        _sessions = new(table, broker, configuration, address.HasTls, IsNameOfServer)
        {
            Provider = ConsoleSignInRules.HasProvider(configuration) ? new ProviderSignIn(new OidcSettings(configuration), table, time, logger) : null,
        };
        _site = new(_sessions, time);
        _registry = new(broker, IsNameOfServer, logger);
        _isDefault = address.IsDefault;

        // An open console is usually that of a container, whose port is published on the host's loopback.
        _mayBeOnLoopback = HostNames.IsLoopback(address.Host) || ConsoleListener.IsOpen(configuration);
        Monitoring = new(logging.CreateLogger<MonitoringPages>());

        bool IsNameOfServer(string host) => host.Equals(address.Host, StringComparison.OrdinalIgnoreCase) || tls?.Covers(host) == true;
    }

    /// <summary>The address, with the port that was actually bound.</summary>
    public HttpAddress Address => _port.Address;

    /// <summary>Attach the broker when it has started.</summary>
    public MonitoringPages Monitoring { get; }

    /// <summary>Opens the port. <paramref name="broker"/> returns null until the broker has started.</summary>
    public static async Task<ConsoleServer> StartAsync(HttpAddress address, BrokerConfiguration configuration, Func<KafkaBroker?> broker, TimeProvider time, ILoggerFactory logging)
    {
        var tls = address.HasTls ? new HttpsLayer(configuration, broker, time, logging.CreateLogger<HttpsLayer>()) : null;
        ConsoleServer server = new(address, tls, configuration, broker, time, logging);
        server._port = await HttpPort.OpenAsync(address, tls, server.ServeAsync, time, logging, () => broker()?.Memory);
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _port.DisposeAsync();
        await _site.DisposeAsync();
        Monitoring.Dispose();
    }

    private async Task ServeAsync(HttpContext http)
    {
        if (RegistryPages.Serves(http))
        {
            await _registry.ServeAsync(http);
            return;
        }

        // No web site may read the metrics of a port on loopback by DNS rebinding. The site refuses such a name, and says why.
        // Scrapers and probes may call a port that the operator chose by any name.
        bool checksHost = _isDefault || (_mayBeOnLoopback && http.Request.Path == "/metrics" && SiteRules.IsFromBrowser(http.Request));
        bool mayBeRebound = checksHost && !SiteRules.IsOwnHost(http.Request, name => name == BrowserRules.DockerHost || _sessions.IsOwnName(name));
        if (!mayBeRebound && await Monitoring.TryServeAsync(http))
        {
            return;
        }

        await _site.ServeAsync(http);
    }
}
