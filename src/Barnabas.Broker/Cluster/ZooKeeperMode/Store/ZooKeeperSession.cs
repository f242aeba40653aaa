using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Znodes;
using Barnabas.Network.Security;
using Barnabas.ZooKeeper.Security;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Store;

/// <summary>A node's ZooKeeper session, which is replaced when it expires. Owned by one loop, but any thread may close it.</summary>
internal sealed class ZooKeeperSession : IAsyncDisposable
{
    private readonly ZooKeeperClientOptions _options;
    private readonly bool _setsAcls;
    private readonly Lock _gate = new();
    private ZooKeeperClient? _client;
    private bool _isOver;

    /// <exception cref="BrokerStartException">The settings cannot be used.</exception>
    public ZooKeeperSession(BrokerOptions options, ConnectString connect, Action<WatchedEvent>? onEvent = null)
    {
        _setsAcls = options.Configuration.ZooKeeper.SetsAcls;
        _options = new(connect)
        {
            SessionTimeout = options.Configuration.ZooKeeper.SessionTimeout,
            OnEvent = onEvent,
            Security = SecurityOf(options),
            Dial = options.DialZooKeeper is { } dial ? dial.Invoke : Tcp.DialAsync,
            Time = options.Time,
            Threads = options.Threads,
            Random = new Random(options.Seed),
            Logger = options.Logging.CreateLogger<ZooKeeperClient>(),
        };
        if (_setsAcls && _options.Security is { Login: null, Tls: null })
        {
            throw new BrokerStartException("zookeeper.set.acl is true, but this node does not log in to ZooKeeper. Add a Client section to its JAAS file, or use TLS with a key store.");
        }
    }

    /// <summary>0 until the first connection.</summary>
    public long Id => _client?.Session.Id ?? 0;

    /// <summary>The session timeout that the server has granted.</summary>
    public TimeSpan Timeout => TimeSpan.FromMilliseconds(_client?.Session.TimeoutMs ?? 0);

    /// <exception cref="BrokerStartException"><c>zookeeper.connect</c> is malformed.</exception>
    public static ConnectString AddressOf(BrokerConfiguration configuration)
    {
        try
        {
            return ConnectString.Parse(configuration.ZooKeeper.Connect);
        }
        catch (FormatException failure)
        {
            throw new BrokerStartException($"zookeeper.connect: {failure.Message}", failure);
        }
    }

    /// <summary>Starts a session unless there is one. Returns whether it is new, and so has neither watches nor ephemeral znodes.</summary>
    public bool Open()
    {
        lock (_gate)
        {
            if (_isOver || _client?.State is KeeperState.SyncConnected or KeeperState.Disconnected)
            {
                return false;
            }

            if (_client?.State == KeeperState.Expired)
            {
                _options.Logger.SessionExpired();
            }

            _client = new(_options);
            return true;
        }
    }

    /// <summary>Returns the operation that creates a znode with the ACLs that Kafka gives it.</summary>
    public Operation Create(string path, byte[]? data = null, CreateMode mode = CreateMode.Persistent) => Operation.Create(
        path, data, mode, !_setsAcls || path == "/consumers" ? Acl.Open : KafkaPaths.IsSecret(path) ? Acl.CreatorOnly : [.. Acl.CreatorOnly, .. Acl.WorldReadable]);

    public Task<Reply> SendAsync(Operation operation) => _client?.SendAsync(operation) ?? Task.FromResult(new Reply(KeeperError.SessionExpired));

    /// <exception cref="ZooKeeperException">The outcome is an error other than the tolerated one.</exception>
    public async Task<Reply> RequireAsync(Operation operation, KeeperError tolerated = KeeperError.Ok)
    {
        Reply reply = await SendAsync(operation).ConfigureAwait(false);
        return reply.IsOk || reply.Error == tolerated ? reply : throw FailureOf(operation, reply);
    }

    public ZooKeeperException FailureOf(Operation operation, Reply reply)
    {
        string path = (operation.Parts.Zip(reply.Parts).FirstOrDefault(static part => !part.Second.IsOk).First ?? operation).Path;
        return new(reply.Error, $"ZooKeeper at {_options.Connect} " + reply.Error switch
        {
            KeeperError.ConnectionLoss or KeeperError.SessionExpired or KeeperError.AuthFailed => $"cannot be used. {_client?.LastFailure}",
            KeeperError.NoAuth => $"does not allow this node to use {path}. Give it the login of the other brokers.",
            _ => $"has answered {reply.Error} for {path}.",
        });
    }

    /// <summary>Ends this session, with its ephemeral znodes. <see cref="Open"/> starts another.</summary>
    public Task ExpireAsync() => Volatile.Read(ref _client)?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    /// <summary>Leaves the session to expire, as a crash would.</summary>
    public Task AbandonAsync() => End()?.AbandonAsync() ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => End()?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static ClientSecurity SecurityOf(BrokerOptions options)
    {
        try
        {
            return ClientSecurity.From(options.Configuration.TextOf, new(options.SystemProperties));
        }
        catch (SettingException failure)
        {
            throw new BrokerStartException(failure.Message, failure);
        }
    }

    private ZooKeeperClient? End()
    {
        lock (_gate)
        {
            (bool wasOver, _isOver) = (_isOver, true);
            return wasOver ? null : _client;
        }
    }
}
