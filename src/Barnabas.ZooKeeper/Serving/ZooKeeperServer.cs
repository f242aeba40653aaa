using Barnabas.Network.Serving;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Ensemble;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>A ZooKeeper server, standalone or in an ensemble. It runs until it is disposed or its disk fails. Thread-safe.</summary>
internal sealed class ZooKeeperServer : IAsyncDisposable
{
    private readonly Replica _replica;
    private readonly Threads _threads;
    private Listener? _peers;
    private Task _running = Task.CompletedTask;
    private int _isDisposed;

    private ZooKeeperServer(ZooKeeperServerOptions options) => (_replica, _threads) = (new(options), options.Serving.Sockets.Threads);

    /// <summary>Where clients connect, the plaintext port first.</summary>
    public IReadOnlyList<ListenerEndpoint> Endpoints => _replica.Clients.Endpoints;

    public int Port => Endpoints[0].Port;

    /// <summary>A connect string for this server.</summary>
    public string Address => $"{(Endpoints[0].Host is { Length: > 0 } host ? host : "localhost")}:{Port}";

    /// <inheritdoc cref="ClientService.Mode"/>
    public string? Mode => _replica.Clients.Mode;

    /// <summary>Completes when the server has stopped, and fails with the reason if it stopped by itself.</summary>
    public Task Stopped => _threads.Share(_running);

    /// <summary>Returns when a single server serves clients, or when a member of an ensemble has begun to look for the others.</summary>
    /// <exception cref="IOException">A port or the directory cannot be used.</exception>
    /// <exception cref="InvalidDataException">The data is damaged, or does not fit the configuration.</exception>
    /// <exception cref="Raft.RaftStorageException">The log is damaged.</exception>
    public static async Task<ZooKeeperServer> StartAsync(ZooKeeperServerOptions options)
    {
        var server = new ZooKeeperServer(options);
        try
        {
            await server.OpenAsync(options).ConfigureAwait(false);
            return server;
        }
        catch
        {
            await server.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Ends a session as its timeout would. Completes when its ephemeral znodes are gone.</summary>
    public Task ExpireAsync(long sessionId) => _replica.ExpireAsync(sessionId);

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
        {
            return;
        }

        await _replica.Clients.DisposeAsync().ConfigureAwait(false);
        _replica.Stop();
        await Stopped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_peers is not null)
        {
            await _peers.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task OpenAsync(ZooKeeperServerOptions options)
    {
        // The ports come first: if Apache ZooKeeper still runs with this configuration, its files must not be imported yet.
        _replica.Clients.Bind("clientPort");
        if (options.Ensemble is { IsAlone: false, Self: { } self } ensemble)
        {
            SocketServerOptions sockets = options.Serving.Sockets with { MaxConnections = 1000, MaxConnectionsPerIp = 100 };
            _peers = new($"server.{self.Id}", ensemble.ListensEverywhere ? "" : self.Host, self.Port, ensemble.Tls?.Server, sockets, options.Time, options.Logger);
        }

        _running = _replica.RunAsync();
        await _replica.Started.ConfigureAwait(false);
        _peers?.Start(_replica.ServePeerAsync);
        _replica.Clients.Start();
    }
}
