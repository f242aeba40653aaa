using System.Net.Sockets;
using Barnabas.Memory;
using Barnabas.Network.Frames;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;
using Barnabas.Network.Transports;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>A port, for clients or for the other servers, and the lifetime of its connections. Bound when it is created. Thread-safe.</summary>
internal sealed class Listener : IAsyncDisposable
{
    private readonly IAcceptor _acceptor;
    private readonly TlsServer? _tls;
    private readonly SocketServerOptions _options;
    private readonly ConnectionQuotas _quotas;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopped = new();
    private Task _accepting = Task.CompletedTask;

    /// <exception cref="IOException">The port cannot be opened. The message names <paramref name="key"/> as the one to change.</exception>
    public Listener(string key, string host, int port, TlsServer? tls, SocketServerOptions options, TimeProvider time, ILogger logger)
    {
        (_tls, _options, _time, _logger) = (tls, options, time, logger);
        _quotas = new(options, time, logger);
        try
        {
            _acceptor = options.Bind(new(key, host, port, tls is null ? SecurityProtocol.Plaintext : SecurityProtocol.Ssl), options);
        }
        catch (SocketException e)
        {
            throw new IOException($"Cannot listen on {host}:{port} ({new SocketException((int)e.SocketErrorCode).Message}): stop the process that is using the port, or change {key}.", e);
        }
    }

    public ListenerEndpoint Endpoint => _acceptor.Endpoint;

    /// <summary>Starts accepting connections. A connection is closed when <paramref name="serve"/> completes.</summary>
    public void Start(Func<AcceptedConnection, Task> serve)
    {
        _acceptor.Listen();
        _accepting = _acceptor.RunAsync(_quotas, (_, transport) => Admit(transport, serve), _time, _logger);
    }

    public async ValueTask DisposeAsync()
    {
        _acceptor.Dispose();
        await _options.Threads.CancelAsync(_stopped).ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
    }

    private void Admit(Transport transport, Func<AcceptedConnection, Task> serve)
    {
        if (_quotas.TryAdd(Endpoint, transport.RemoteEndPoint, out int open))
        {
            _ = _options.Threads.Run(() => ServeAsync(_tls is null ? transport : new TlsTransport(transport), serve));
            return;
        }

        _logger.Refused(transport.RemoteEndPoint, $"Its address already has {open} connections: raise maxClientCnxns.");
        transport.Dispose();
    }

    private async Task ServeAsync(Transport transport, Func<AcceptedConnection, Task> serve)
    {
        using var channel = new FrameChannel(transport, _options.Threads);
        using var deadline = new CancellationTokenSource(_options.LoginTimeout, _time);
        using CancellationTokenRegistration stop = _stopped.Token.Register(deadline.Cancel), drop = deadline.Token.Register(channel.Dispose);
        try
        {
            KafkaPrincipal principal = _tls is null ? KafkaPrincipal.Anonymous : await _tls.AcceptAsync((TlsTransport)transport, _options.Threads.Post).ConfigureAwait(false);
            await serve(new(transport, channel, principal == KafkaPrincipal.Anonymous ? null : principal.Name, deadline)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidFrameException or TlsRefusalException or MemoryLimitException)
        {
            _logger.Refused(transport.RemoteEndPoint, e.Message);
        }
        catch (Exception e) when (FrameChannel.IsLoss(e))
        {
            _logger.ConnectionEnded(transport.RemoteEndPoint, e.Message);
        }
        catch (Exception e)
        {
            _logger.ConnectionFailed(e, transport.RemoteEndPoint);
        }
        finally
        {
            _quotas.Remove(Endpoint, transport.RemoteEndPoint);
        }
    }
}
