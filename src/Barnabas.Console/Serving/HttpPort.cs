using System.Net;
using System.Net.Sockets;
using Barnabas.Broker.Lifecycle;
using Barnabas.Memory;
using Barnabas.Network.Serving;
using Barnabas.Threading;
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
    public const int MaxRequestBytes = 4 << 20;

    /// <summary>The server's default for reading is 1 MiB for each connection, outside the memory budget.</summary>
    private const int SocketBufferBytes = 32 * 1024;

    /// <summary>The address, with the port that was actually bound.</summary>
    public HttpAddress Address => address;

    /// <summary>Until <paramref name="memory"/> returns the budget of a node, the port has one of its own.</summary>
    /// <exception cref="BrokerStartException">The address cannot be bound.</exception>
    public static async Task<HttpPort> OpenAsync(
        HttpAddress address, HttpsLayer? tls, RequestDelegate serve, TimeProvider time, ILoggerFactory logging, Func<MemoryBudget?>? memory = null)
    {
        var own = MemoryBudget.OfHeap(MemoryBudget.HeapOfProcess, Threads.System, time);
        var connections = new HttpConnections(() => memory?.Invoke() ?? own, time, logging.CreateLogger<HttpConnections>());
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            Limits = { MaxRequestBodySize = MaxRequestBytes, RequestHeadersTimeout = HttpConnections.RequestTimeout },
        };
        var sockets = new SocketTransportOptions { MaxReadBufferSize = SocketBufferBytes, MaxWriteBufferSize = SocketBufferBytes };
        var server = new KestrelServer(Options.Create(options), new SocketTransportFactory(Options.Create(sockets), logging), logging);
        try
        {
            ListenOptions? bound = null;
            options.Listen(Resolve(address, SharedPorts.OfSystem, logging.CreateLogger<HttpPort>()), listener =>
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

    /// <summary>Returns the address to bind. Only a port that the user has chosen may be shared with another process.</summary>
    /// <exception cref="IOException">The port is a default, and another process listens on it.</exception>
    public static IPEndPoint Resolve(HttpAddress address, SharedPorts ports, ILogger logger)
    {
        IPEndPoint endpoint = address.Resolve();
        if (ports.Find(endpoint.Address, endpoint.Port) is { } other)
        {
            if (address.IsDefault)
            {
                throw new IOException($"another process listens on {other}");
            }

            logger.PortShared(address.Source, other);
        }

        return endpoint;
    }

    /// <summary>Aborts requests in progress, because a live tail never ends by itself.</summary>
    public async ValueTask DisposeAsync()
    {
        await server.StopAsync(new CancellationToken(canceled: true));
        server.Dispose();
    }

    private sealed class Application(RequestDelegate serve, HttpConnections connections) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public async Task ProcessRequestAsync(HttpContext context)
        {
            if (connections.TryStartRequest(context) is not { } transfer)
            {
                context.Abort();
                return;
            }

            try
            {
                await serve(context);
            }
            catch (MemoryLimitException refused) when (!context.Response.HasStarted)
            {
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
                context.Response.ContentLength = null;
                context.Response.ContentType = "application/json; charset=utf-8";
                await context.Response.WriteJsonAsync(new Fields { ["error"] = refused.Message });
            }
            finally
            {
                transfer.End();
            }
        }

        public void DisposeContext(HttpContext context, Exception? exception) => connections.OnRequestEnded(context.Features);
    }
}
