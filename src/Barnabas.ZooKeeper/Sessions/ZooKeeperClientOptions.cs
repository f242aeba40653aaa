using Barnabas.Threading;
using Barnabas.ZooKeeper.Security;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.ZooKeeper.Sessions;

/// <summary>The options of a <see cref="ZooKeeperClient"/>. Immutable.</summary>
internal sealed record ZooKeeperClientOptions(ConnectString Connect)
{
    /// <summary>zookeeper.session.timeout.ms. The server may grant more or less.</summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(18);

    /// <summary>
    /// Receives every watch event and state change: one at a time, in order, and before any later reply. It may send requests, but must not block. Exceptions
    /// are logged.
    /// </summary>
    public Action<WatchedEvent>? OnEvent { get; init; }

    public ClientSecurity Security { get; init; } = new();

    /// <summary>
    /// Whether the session counts as expired once no server has responded for four thirds of its timeout. Otherwise only a server ends it. Brokers wait for that,
    /// because their sessions outlast an outage of the ensemble, and new ones would take every broker out of the cluster at once.
    /// </summary>
    public bool ExpiresWhenUnreachable { get; init; }

    /// <summary>A session to take over from another client.</summary>
    public Session Resume { get; init; } = Session.None;

    /// <summary>The largest reply, in bytes.</summary>
    public int MaxReplyBytes { get; init; } = 64 << 20;

    public Dial Dial { get; init; } = Tcp.DialAsync;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public required Threads Threads { get; init; }

    /// <summary>Shuffles the servers, within the client's constructor. Without it, they are tried in the given order.</summary>
    public Random? Random { get; init; }

    public ILogger Logger { get; init; } = NullLogger.Instance;
}
