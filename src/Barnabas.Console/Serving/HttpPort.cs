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
    private const int MaxRequestBytes = 4 << 20;

    /// <summary>The address, with the port that was actually bound.</summary>
    public HttpAddress Address => address;

    /// <exception cref="BrokerStartException">The address cannot be bound.</exception>
    public static async Task<HttpPort> OpenAsync(HttpAddress address, HttpsLayer? tls, RequestDelegate serve, TimeProvider time, ILoggerFactory logging)
    {
        var connections = new HttpConnections(time, logging.CreateLogger<HttpConnections>());
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            Limits = { MaxRequestBodySize = MaxRequestBytes, RequestHeadersTimeout = HttpConnections.RequestTimeout },
        };
        var server = new KestrelServer(Options.Create(options), new SocketTransportFactory(Options.Create(new SocketTransportOptions()), logging), logging);
        try
        {
            ListenOptions? bound = null;
            options.Listen(address.Resolve(), listener =>
            {
                bound = listener;
                listener.Protocols = HttpProtocols.Http1;
                listener.Use(next => connection => connections.ServeAsync(connection, next));
                if (tls is not null)
                {
                    listener.Use(next => connection => tls.ServeAsync(connection, next));
                }
            });
            await server.StartAsync(new Application(serve, connections), CancellationToken.None);
            return new(server, address with { Port = bound!.IPEndPoint!.Port });
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            server.Dispose();
            throw new BrokerStartException(
                $"Cannot listen on {address.Host}:{address.Port} ({e.GetBaseException().Message}). Choose another address in {address.Source}.");
        }
    }

    /// <summary>Aborts requests in progress, because a live tail never ends by itself.</summary>
    public async ValueTask DisposeAsync()
    {
        await server.StopAsync(new CancellationToken(canceled: true));
        server.Dispose();
    }

    private sealed class Application(RequestDelegate serve, HttpConnections connections) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures)
        {
            connections.OnRequestStarted(contextFeatures);
            return new DefaultHttpContext(contextFeatures);
        }

        public Task ProcessRequestAsync(HttpContext context) => serve(context);

        public void DisposeContext(HttpContext context, Exception? exception) => connections.OnRequestEnded(context.Features);
    }
}
