using System.Net.Sockets;
using Barnabas.Broker.Lifecycle;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Barnabas.WebConsole.Serving;

/// <summary>Kestrel on one port, without ASP.NET Core's host, dependency injection and routing.</summary>
internal sealed class HttpPort(KestrelServer server, HttpAddress address) : IAsyncDisposable
{
    private const int MostConnections = 500, LargestRequestBytes = 4 << 20;

    /// <summary>With the actual port.</summary>
    public HttpAddress Address => address;

    /// <exception cref="BrokerStartException">The address cannot be bound.</exception>
    public static async Task<HttpPort> OpenAsync(HttpAddress address, HttpsLayer? tls, RequestDelegate serve, ILoggerFactory logging)
    {
        var options = new KestrelServerOptions { AddServerHeader = false, Limits = { MaxConcurrentConnections = MostConnections, MaxRequestBodySize = LargestRequestBytes } };
        var server = new KestrelServer(Options.Create(options), new SocketTransportFactory(Options.Create(new SocketTransportOptions()), logging), logging);
        try
        {
            ListenOptions? bound = null;
            options.Listen(address.Resolve(), listener =>
            {
                bound = listener;
                listener.Protocols = HttpProtocols.Http1;
                if (tls is not null)
                {
                    listener.Use(next => connection => tls.ServeAsync(connection, next));
                }
            });
            await server.StartAsync(new Application(serve), CancellationToken.None);
            return new(server, address with { Port = bound!.IPEndPoint!.Port });
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            server.Dispose();
            throw new BrokerStartException($"Cannot listen on {address.Host}:{address.Port} ({e.GetBaseException().Message}). Choose another address in {HttpAddress.Key}.");
        }
    }

    /// <summary>Aborts requests in progress, because a live tail never ends by itself.</summary>
    public async ValueTask DisposeAsync()
    {
        await server.StopAsync(new CancellationToken(canceled: true));
        server.Dispose();
    }

    private sealed class Application(RequestDelegate serve) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public Task ProcessRequestAsync(HttpContext context) => serve(context);

        public void DisposeContext(HttpContext context, Exception? exception)
        {
        }
    }
}
