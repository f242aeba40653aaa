namespace Barnabas.Network.Serving;

/// <summary>Why a connection was closed. Used as a tag of the metric that counts closed connections.</summary>
internal enum CloseCause : byte
{
    /// <summary>The peer closed the connection between two frames.</summary>
    Peer,

    /// <summary>The peer or the network dropped the connection.</summary>
    ConnectionLost,

    /// <summary>The peer sent bytes that cannot be a frame.</summary>
    InvalidFrame,

    /// <summary>The connection was idle for connections.max.idle.ms.</summary>
    Idle,

    /// <summary>The peer took too long for its TLS handshake or its login.</summary>
    LoginTimeout,

    /// <summary>The TLS handshake failed, or only one end speaks TLS.</summary>
    TlsRefused,

    /// <summary>The peer's address opened connections faster than its quota allows.</summary>
    ConnectionRate,

    /// <summary>The request processor asked to close the connection.</summary>
    Processor,

    /// <summary>The request processor threw an exception.</summary>
    ProcessorFailed,

    /// <summary>A response could not be sent: the peer is gone, or the file behind the response could not be read.</summary>
    SendFailed,

    /// <summary>The server wants the peer to reconnect to another server.</summary>
    SentAway,

    /// <summary>The server stopped, or ended this connection after its last response.</summary>
    Stopped,

    /// <summary>The memory budget had no room for a request, or a slow peer held memory that others needed.</summary>
    Memory,

    /// <summary>The connection was beyond a limit of connections, and did not come from another node.</summary>
    ConnectionLimit,
}
