using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Monitoring;
using Barnabas.WebConsole.Metrics;
using Barnabas.WebConsole.Serving;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole;

/// <summary>Everything on a node's HTTP port. The port opens while the broker starts, so it responds during a long recovery too.</summary>
internal sealed class ConsoleServer : IAsyncDisposable
{
    private readonly ConsoleSite _site;
    private readonly bool _isDefault;
    private HttpPort _port = null!;

    private ConsoleServer(ConsoleSite site, bool isDefault) => (_site, _isDefault) = (site, isDefault);

    /// <summary>The address, with the port that was actually bound.</summary>
    public HttpAddress Address => _port.Address;

    /// <summary>Attach the broker when it has started.</summary>
    public required MonitoringPages Monitoring { get; init; }

    /// <summary>Opens the port. <paramref name="broker"/> returns null until the broker has started.</summary>
    public static async Task<ConsoleServer> StartAsync(HttpAddress address, BrokerConfiguration configuration, Func<KafkaBroker?> broker, TimeProvider time, ILoggerFactory logging)
    {
        var tls = address.HasTls ? new HttpsLayer(configuration, time, logging.CreateLogger<HttpsLayer>()) : null;
        var server = new ConsoleServer(new(address, tls, broker, time, logging.CreateLogger<ConsoleServer>()), address.IsDefault)
        {
            Monitoring = new(logging.CreateLogger<MonitoringPages>()),
        };
        server._port = await HttpPort.OpenAsync(address, tls, server.ServeAsync, time, logging);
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
        // Nobody asked for the default port, so no web site may read its metrics by DNS rebinding. The site refuses such a name, and says why.
        bool mayBeRebound = _isDefault && !SiteRules.IsOwnHost(http.Request, static name => name == "host.docker.internal");
        if (!mayBeRebound && await Monitoring.TryServeAsync(http))
        {
            return;
        }

        await _site.ServeAsync(http);
    }
}
