namespace Barnabas.Network.Tls;

/// <summary>Just enough of the TLS record format to distinguish it from Kafka's frames, and to reject a peer. Stateless.</summary>
internal static class TlsRecords
{
    private const byte Alert = 21, Handshake = 22, MajorVersion = 3, Fatal = 2;

    /// <summary>For a peer that does not speak TLS.</summary>
    public static ReadOnlyMemory<byte> UnexpectedMessage { get; } = new byte[] { Alert, MajorVersion, 3, 0, 2, Fatal, 10 };

    public static ReadOnlyMemory<byte> BadCertificate { get; } = new byte[] { Alert, MajorVersion, 3, 0, 2, Fatal, 42 };

    /// <summary>
    /// For a peer that speaks TLS to a listener without it. These bytes are not a valid record, so the peer gives up at once; after a plain close it would
    /// retry.
    /// </summary>
    public static ReadOnlyMemory<byte> NoTlsHere { get; } = "\0\0\0\0This listener has no TLS.\n"u8.ToArray();

    /// <summary>Whether a peer that speaks TLS can begin with this byte.</summary>
    public static bool CanBeginWith(byte first) => first is Alert or Handshake;

    /// <summary>Whether the supposed length of a frame is the beginning of a record.</summary>
    public static bool IsMistakenFor(int frameLength) => CanBeginWith((byte)(frameLength >> 24)) && (byte)(frameLength >> 16) == MajorVersion;
}
