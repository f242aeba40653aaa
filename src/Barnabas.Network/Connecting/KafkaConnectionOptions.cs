using Barnabas.Network.Frames;
using Barnabas.Network.Tls;
using Barnabas.Threading;

namespace Barnabas.Network.Connecting;

/// <summary>Limits of a <see cref="KafkaConnection"/>. Immutable.</summary>
internal sealed record KafkaConnectionOptions
{
    /// <summary>max.in.flight.requests.per.connection: requests that are waiting for a response. At this limit, further requests wait.</summary>
    public int MaxInFlight { get; init; } = 5;

    /// <summary>request.timeout.ms: a response that takes longer closes the connection, because the responses behind it are delayed as well.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>socket.connection.setup.timeout.ms</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Largest accepted response, in bytes.</summary>
    public int MaxResponseBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>send.buffer.bytes; -1 uses the system's default.</summary>
    public int SendBufferBytes { get; init; } = -1;

    /// <summary>receive.buffer.bytes; -1 uses the system's default.</summary>
    public int ReceiveBufferBytes { get; init; } = -1;

    /// <summary>
    /// Receives on a dedicated thread instead of .NET's thread pool, and hands responses over on that thread. At a steady rate of small responses this saves
    /// most of the client's CPU time.
    /// </summary>
    public bool HasOwnThread { get; init; }

    /// <summary>Provides the buffers of responses; null for a pool of the connection's own.</summary>
    internal FramePool? Pool { get; init; }

    /// <summary>Performs the TLS handshake before anything else is received; null without TLS.</summary>
    internal Func<TlsTransport, Task>? Handshake { get; init; }

    /// <summary>Called when the first response arrives, which proves that a broker is at the other end.</summary>
    internal Action? OnFirstResponse { get; init; }

    /// <summary>Called, without a lock, when a response is late.</summary>
    internal Action? OnTimeout { get; init; }

    /// <summary>Runs the connection, and the code that awaits its responses.</summary>
    internal Threads Threads { get; init; } = Threads.System;
}
