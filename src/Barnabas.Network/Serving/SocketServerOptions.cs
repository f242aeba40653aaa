using Barnabas.Network.Tls;
using Barnabas.Network.Transports.Polling;
using Barnabas.Threading;

namespace Barnabas.Network.Serving;

/// <summary>Limits and sizes of a <see cref="SocketServer"/>. Settings that Kafka also has carry its name. Immutable.</summary>
internal sealed record SocketServerOptions
{
    /// <summary>socket.request.max.bytes: a peer that announces a larger frame is disconnected.</summary>
    public int SocketRequestMaxBytes { get; init; } = 100 * 1024 * 1024;

    /// <summary>max.connections: at this limit, the listeners stop accepting until a connection closes.</summary>
    public int MaxConnections { get; init; } = int.MaxValue;

    /// <summary>listener.name.{listener}.max.connections, by listener name: like <see cref="MaxConnections"/>, but for one listener.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsOfListeners { get; init; } = new Dictionary<string, int>();

    /// <summary>max.connections.per.ip: connections beyond this limit are closed at once.</summary>
    public int MaxConnectionsPerIp { get; init; } = int.MaxValue;

    /// <summary>max.connections.per.ip.overrides: limits by address (in text form) or host name.</summary>
    public IReadOnlyDictionary<string, int> MaxConnectionsPerIpOverrides { get; init; } = new Dictionary<string, int>();

    /// <summary>
    /// connections.max.idle.ms: closes a connection that for this long received no complete frame, sent no byte and had no request in progress. Zero or less
    /// means never.
    /// </summary>
    public TimeSpan ConnectionsMaxIdle { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// queued.max.requests: requests that were handed to the processor and are neither completed nor released (<see cref="InboundRequest.Release"/>). At this
    /// limit, no further request is started.
    /// </summary>
    public int QueuedMaxRequests { get; init; } = 500;

    /// <summary>queued.max.request.bytes: total size of unreleased requests and of the frames being received; -1 for no limit. One frame may exceed it.</summary>
    public long QueuedMaxRequestBytes { get; init; } = -1;

    /// <summary>socket.send.buffer.bytes; -1 leaves the size to the system, which adapts it to the connection.</summary>
    public int SocketSendBufferBytes { get; init; } = -1;

    /// <summary>socket.receive.buffer.bytes; -1 leaves the size to the system, which adapts it to the connection.</summary>
    public int SocketReceiveBufferBytes { get; init; } = -1;

    /// <summary>socket.listen.backlog.size. The system lowers it to its own limit.</summary>
    public int SocketListenBacklogSize { get; init; } = int.MaxValue;

    /// <summary>Unanswered requests of one connection. At this limit, the server stops reading from it.</summary>
    public int MaxInFlightPerConnection { get; init; } = 64;

    /// <summary>
    /// The same limit before a small produce request. librdkafka sends one for each partition, and each waits for a flush.
    /// </summary>
    public int MaxSmallWritesInFlightPerConnection { get; init; } = 256;

    /// <summary>
    /// Response bytes in memory that the peer of one connection has not read yet. At this limit, the server stops reading from the connection.
    /// </summary>
    public long MaxUnsentBytesPerConnection { get; init; } = 4L << 20;

    /// <summary>Size of a connection's staging buffer, in bytes: it lets one system call receive several small frames.</summary>
    public int StageBytes { get; init; } = 1024;

    /// <summary>
    /// The maximum number of responses held back while further requests can be read without waiting, so that one system call sends them together.
    /// </summary>
    public int MaxCoalescedResponses { get; init; } = 8;

    /// <summary>File ranges up to this size are copied into the send buffer; longer ones are sent straight from the file.</summary>
    public int CopiedRegionBytes { get; init; } = 16 * 1024;

    /// <summary>sasl.server.max.receive.size: the largest frame of a peer that has not logged in yet.</summary>
    internal int SaslServerMaxReceiveSize { get; init; } = 512 * 1024;

    /// <summary>How long a new connection may take for its TLS handshake and its SASL login together.</summary>
    internal TimeSpan LoginTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Returns a listener's current TLS configuration by listener name. Required if a listener uses TLS.</summary>
    internal Func<string, TlsServer>? Tls { get; init; }

    /// <summary>Whether the processor authenticates clients. Required if a listener uses SASL.</summary>
    internal bool ChecksLogins { get; init; }

    /// <summary>Whether the frames are Kafka's requests, which take effect as <see cref="RequestOrder"/> says.</summary>
    internal bool OrdersRequests { get; init; }

    /// <summary>The connection creation rate limits.</summary>
    internal ConnectionRateLimits Rates { get; init; } = new();

    /// <summary>Room for the cluster's other nodes beyond the limits of connections.</summary>
    internal ReserveOptions Reserve { get; init; } = ReserveOptions.None;

    /// <summary>Binds a listener.</summary>
    internal Func<ListenerEndpoint, SocketServerOptions, IAcceptor> Bind { get; init; } = Acceptor.Bind;

    /// <summary>Knows the other listeners of this machine.</summary>
    internal SharedPorts SharedPorts { get; init; } = SharedPorts.OfSystem;

    /// <summary>Runs the connections.</summary>
    internal Threads Threads { get; init; } = Threads.System;

    /// <summary>Poll the accepted sockets and run their requests; null if the runtime does.</summary>
    internal Pollers? Pollers { get; init; } = Pollers.OfProcess;
}
