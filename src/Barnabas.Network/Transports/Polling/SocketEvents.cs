namespace Barnabas.Network.Transports.Polling;

/// <summary>The flags of an epoll event.</summary>
[Flags]
internal enum SocketEvents : uint
{
    None = 0,
    Readable = 0x1,
    Urgent = 0x2,
    Writable = 0x4,

    /// <summary>An error or a hang-up. The next operation in either direction reports it.</summary>
    Failed = 0x8 | 0x10,
    PeerFinished = 0x2000,
}
