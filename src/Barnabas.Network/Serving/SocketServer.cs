using System.Collections.Concurrent;
using Barnabas.Memory;
using Barnabas.Network.Frames;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Serving;

/// <summary>
/// The listeners of a broker and their connections. <see cref="Bind"/> reserves the ports, <see cref="Start"/> starts accepting clients,
/// <see cref="StopAsync"/> lets requests in progress finish, and <see cref="DisposeAsync"/> closes everything immediately. One owner must call these four in
/// this order; everything else is thread-safe.
/// </summary>
internal sealed class SocketServer : IAsyncDisposable
{
    private const int MaxIdleFrameBytes = 64 << 20;
    private const int SweepsPerIdlePeriod = 4;

    /// <summary>Enough for 64 processors. It does not follow the machine, so that a simulation runs the same everywhere.</summary>
    private const int PoolCount = 16;

    private static readonly TimeSpan MaxSweepPeriod = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ConnectionQuotas _quotas;
    private readonly OnceAMinute _fullWarnings;
    private readonly ConcurrentDictionary<long, ServerConnection> _connections = new();
    private readonly Lock _listening = new();
    private readonly Lazy<Action<Action>> _handshakeThreads;
    private volatile IAcceptor[] _acceptors = [];
    private bool _isStarted;
    private ITimer? _sweep;
    private Task _accepting = Task.CompletedTask;
    private long _lastIndex;
    private long _budgetWaits;
    private long _budgetWaitsReported;
    private volatile bool _stopped;

    internal SocketServer(
        SocketServerOptions options, MemoryBudget memory, IRequestProcessor processor, TimeProvider time, ILogger<SocketServer> logger)
    {
        Options = options;
        Memory = memory;
        Processor = processor;
        _time = time;
        _logger = logger;
        _quotas = new ConnectionQuotas(options, time, logger);
        _fullWarnings = new OnceAMinute(time);
        Reserve = new ConnectionReserve(_quotas, options.Threads);
        _handshakeThreads = new(() => options.Threads.Pool("tls handshake", static () => Environment.ProcessorCount));
        Pools = new FramePools(Math.Min(memory.Limit / 8, MaxIdleFrameBytes), PoolCount);
        Requests = new RequestBudget(options.QueuedMaxRequests, options.Threads);
        RequestBytes = new RequestBudget(options.QueuedMaxRequestBytes < 0 ? long.MaxValue : options.QueuedMaxRequestBytes, options.Threads);
    }

    /// <summary>The bound endpoints in the order in which they were given, with the actual ports.</summary>
    public IReadOnlyList<ListenerEndpoint> Endpoints => [.. _acceptors.Select(acceptor => acceptor.Endpoint)];

    /// <summary>Number of open connections.</summary>
    public int ConnectionCount => _quotas.Total + Reserve.Count;

    internal SocketServerOptions Options { get; }

    internal MemoryBudget Memory { get; }

    internal IRequestProcessor Processor { get; }

    internal TimeProvider Time => _time;

    internal Action<Action> HandshakeThreads => _handshakeThreads.Value;

    internal ConnectionRates Rates => _quotas.Rates;

    internal ConnectionReserve Reserve { get; }

    internal FramePools Pools { get; }

    internal NetworkMetrics Metrics { get; } = new();

    internal RequestBudget Requests { get; }

    internal RequestBudget RequestBytes { get; }

    /// <summary>Binds the ports of all endpoints, or none of them. Clients cannot connect yet.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">A port is taken, or a host does not belong to this machine.</exception>
    /// <exception cref="NotSupportedException">A listener has TLS or SASL, which only a broker can set up.</exception>
    public void Bind(IEnumerable<ListenerEndpoint> endpoints)
    {
        try
        {
            foreach (ListenerEndpoint endpoint in endpoints)
            {
                AddListener(endpoint);
            }
        }
        catch
        {
            CloseAcceptors();
            throw;
        }
    }

    public void Start()
    {
        lock (_listening)
        {
            Array.ForEach(_acceptors, Listen);
            Array.ForEach(_acceptors, Accept);
            _isStarted = true;
        }

        TimeSpan period = MaxSweepPeriod;
        if (Options.ConnectionsMaxIdle > TimeSpan.Zero && Options.ConnectionsMaxIdle / SweepsPerIdlePeriod < period)
        {
            period = Options.ConnectionsMaxIdle / SweepsPerIdlePeriod;
        }

        _sweep = _time.CreateTimer(static server => ((SocketServer)server!).OnSweepTimer(), this, period, period);
        Memory.Shortage += OnShortage;
        Memory.RemoteShortage += OnRemoteShortage;
    }

    /// <summary>
    /// Serves a connection that did not come through a listening socket, as if the given listener had accepted it. Takes ownership of the transport.
    /// </summary>
    public void Serve(ListenerEndpoint listener, Transport transport)
    {
        bool isForNodes = _quotas.IsForNodes(listener) && !_quotas.IsBanned(transport.RemoteEndPoint);
        bool isFull = isForNodes && !_quotas.HasRoom(listener);
        int ofAddress = 0;
        bool isCounted = !isFull && _quotas.TryAdd(listener, transport.RemoteEndPoint, out ofAddress);
        if (!isCounted && !isForNodes)
        {
            _logger.TooManyConnectionsOfAddress(transport.RemoteEndPoint, listener.Name, (transport.RemoteEndPoint as System.Net.IPEndPoint)?.Address.ToString() ?? "", ofAddress);
            Metrics.Refused();
            transport.Dispose();
            return;
        }

        ServerConnection connection;
        try
        {
            connection = new(this, Interlocked.Increment(ref _lastIndex), listener, transport, _logger)
            {
                StartsInReserve = !isCounted,
                ExceedsAddressLimit = !isCounted && !isFull,
            };
        }
        catch
        {
            if (isCounted)
            {
                _quotas.Remove(listener, transport.RemoteEndPoint);
            }

            transport.Dispose();
            throw;
        }

        if (!isCounted)
        {
            AddToReserve(connection, isFull);
        }

        _connections[connection.Index] = connection;
        Metrics.Opened();
        if (_stopped)
        {
            connection.Close(CloseCause.Stopped, "the server is stopping", null);
        }

        // A busy new connection must not hold up the accept loop.
        Options.Threads.Post(() => _ = connection.RunAsync());
    }

    /// <summary>
    /// Applies the connection limits of <paramref name="options"/>: <c>max.connections</c> of the broker and of each listener, <c>max.connections.per.ip</c>
    /// and its overrides.
    /// </summary>
    public void ChangeConnectionLimits(SocketServerOptions options)
    {
        _quotas.Change(options);
        Reserve.AdmitWaiting();
    }

    /// <summary>
    /// Closes the connections that match <paramref name="isMeant"/> at once, and returns their number. Other connections, and new ones, are not affected.
    /// </summary>
    public int Disconnect(Func<ConnectionContext, bool> isMeant, string reason) => Disconnect(isMeant, CloseCause.Processor, reason);

    /// <summary>Binds another port, which accepts connections at once if the server has started. Does nothing if it has stopped.</summary>
    /// <inheritdoc cref="Bind" path="/exception"/>
    internal void AddListener(ListenerEndpoint endpoint)
    {
        if ((endpoint.SecurityProtocol.HasTls && Options.Tls?.Invoke(endpoint.Name) is null) || (endpoint.SecurityProtocol.HasSasl && !Options.ChecksLogins))
        {
            throw new NotSupportedException($"Listener {endpoint.Name}: security protocol {endpoint.SecurityProtocol} is only supported within a broker.");
        }

        lock (_listening)
        {
            if (_stopped)
            {
                return;
            }

            IAcceptor acceptor = Options.Bind(endpoint, Options);
            if (_isStarted)
            {
                try
                {
                    Listen(acceptor);
                }
                catch
                {
                    acceptor.Dispose();
                    throw;
                }

                Accept(acceptor);
            }

            _acceptors = [.. _acceptors, acceptor];
        }
    }

    /// <summary>Closes the port of a listener. Its connections are closed when its accept loop has ended, so that none is missed.</summary>
    internal void RemoveListener(string name)
    {
        lock (_listening)
        {
            if (Array.Find(_acceptors, acceptor => acceptor.Endpoint.Name == name) is { } removed)
            {
                _acceptors = Array.FindAll(_acceptors, acceptor => acceptor != removed);
                removed.Dispose();
            }
        }
    }

    /// <summary>Closes the matching connections. The cause determines whether each one is logged as a warning.</summary>
    internal int Disconnect(Func<ConnectionContext, bool> isMeant, CloseCause cause, string reason)
    {
        int closed = 0;
        foreach ((_, ServerConnection connection) in _connections)
        {
            if (!connection.IsClosed && isMeant(connection.Context))
            {
                connection.Close(cause, reason, null);
                closed++;
            }
        }

        return closed;
    }

    /// <summary>
    /// Starts no further request of the matching connections, and closes each when its requests in progress are complete, or
    /// after <paramref name="timeout"/>. Returns those connections.
    /// </summary>
    internal Task<ConnectionContext[]> CloseWhenAnsweredAsync(Func<ConnectionContext, bool> isMeant, TimeSpan timeout)
    {
        List<Task<ConnectionContext>> closing = [];
        foreach ((_, ServerConnection connection) in _connections)
        {
            if (!connection.IsStopping && !connection.IsClosed && isMeant(connection.Context))
            {
                closing.Add(CloseAsync(connection));
            }
        }

        return Task.WhenAll(closing);

        async Task<ConnectionContext> CloseAsync(ServerConnection connection)
        {
            await connection.StopAsync().WaitAsync(timeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            connection.Close(CloseCause.Stopped, "its requests took too long to finish", null);
            return connection.Context;
        }
    }

    /// <summary>
    /// Stops accepting connections and starting requests, waits up to <paramref name="patience"/> for the requests in progress to complete, and closes all
    /// connections.
    /// </summary>
    public async Task StopAsync(TimeSpan patience)
    {
        await StopAcceptingAsync().ConfigureAwait(false);
        try
        {
            await Task.WhenAll(_connections.Values.Select(connection => connection.StopAsync())).WaitAsync(patience, _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _logger.ConnectionsCutOff(_connections.Count);
        }

        CloseConnections();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAcceptingAsync().ConfigureAwait(false);
        CloseConnections();
        Metrics.Dispose();
    }

    /// <summary>Called once for each connection when it closes. Frees its slot for another one.</summary>
    internal void Closed(ServerConnection connection, CloseCause cause)
    {
        if (!Reserve.Remove(connection))
        {
            _quotas.Remove(connection.Context.Listener, connection.Context.RemoteEndPoint);
            Reserve.AdmitWaiting();
        }

        Metrics.Closed(cause);
    }

    /// <summary>
    /// Called when a closed connection's loop has exited and holds no resources of the server. Until then, stopping waits for the connection.
    /// </summary>
    internal void Ended(ServerConnection connection) => _connections.TryRemove(connection.Index, out _);

    internal void BudgetExhausted() => Interlocked.Increment(ref _budgetWaits);

    private void AddToReserve(ServerConnection connection, bool isFull)
    {
        bool servesClients = isFull && !_quotas.Reserve.AreShared;
        if (isFull && !servesClients && _fullWarnings.TryPass())
        {
            _logger.TooManyConnections(connection.Context.Listener.Name, _quotas.Total);
        }

        Reserve.Add(connection, servesClients)?.Close(
            CloseCause.ConnectionLimit, "too many connections are beyond max.connections, or the limit of open files", null);
    }

    private void Listen(IAcceptor acceptor)
    {
        acceptor.Listen();
        _logger.Listening(acceptor.Endpoint);
    }

    private void Accept(IAcceptor acceptor) => _accepting = Task.WhenAll(_accepting, Options.Threads.Run(async () =>
    {
        await acceptor.RunAsync(_quotas, Serve, _time, _logger).ConfigureAwait(false);
        if (!_acceptors.Contains(acceptor) && !_stopped)
        {
            Disconnect(connection => ReferenceEquals(connection.Listener, acceptor.Endpoint), CloseCause.Stopped, "its listener was removed");
        }
    }));

    private void OnShortage() => CloseStalled(onlyRemoteRecords: false);

    private void OnRemoteShortage() => CloseStalled(onlyRemoteRecords: true);

    /// <summary>Closes as few as possible, because a consumer that is busy with its records does not read either.</summary>
    private void CloseStalled(bool onlyRemoteRecords)
    {
        List<(ServerConnection Connection, long Bytes)> stalled = [];
        foreach ((_, ServerConnection connection) in _connections)
        {
            if (connection.StalledBytes(onlyRemoteRecords) is > 0 and long bytes)
            {
                stalled.Add((connection, bytes));
            }
        }

        long wanted = Memory.WantedBytes();
        foreach ((ServerConnection connection, long bytes) in stalled.OrderByDescending(static peer => peer.Bytes))
        {
            if (wanted <= 0)
            {
                return;
            }

            wanted -= bytes;
            Memory.NoteProgress();
            connection.Close(
                CloseCause.Memory, $"the peer has stopped sending or reading, and others need its {bytes} bytes of the memory budget", null);
        }
    }

    private void OnSweepTimer()
    {
        try
        {
            Sweep();
        }
        catch (Exception failure)
        {
            _logger.SweepFailed(failure);
        }
    }

    private void Sweep()
    {
        if (Options.ConnectionsMaxIdle > TimeSpan.Zero)
        {
            foreach ((_, ServerConnection connection) in _connections)
            {
                if (connection.IsIdle(_time, Options.ConnectionsMaxIdle))
                {
                    connection.Close(CloseCause.Idle, "idle for connections.max.idle.ms", null);
                }
            }
        }

        Pools.Trim();
        Rates.Trim();
        long waits = Interlocked.Read(ref _budgetWaits);
        if (waits != _budgetWaitsReported)
        {
            _logger.RequestsWaited(waits - _budgetWaitsReported, Requests.Used, RequestBytes.Used);
        }

        _budgetWaitsReported = waits;
    }

    private async Task StopAcceptingAsync()
    {
        lock (_listening)
        {
            _stopped = true;
        }

        Memory.Shortage -= OnShortage;
        Memory.RemoteShortage -= OnRemoteShortage;
        if (_sweep is not null)
        {
            await _sweep.DisposeAsync().ConfigureAwait(false);
        }

        CloseAcceptors();
        await _accepting.ConfigureAwait(false);
    }

    private void CloseAcceptors()
    {
        foreach (IAcceptor acceptor in _acceptors)
        {
            acceptor.Dispose();
        }
    }

    private void CloseConnections()
    {
        foreach ((_, ServerConnection connection) in _connections)
        {
            connection.Close(CloseCause.Stopped, "the server is stopping", null);
        }
    }
}
