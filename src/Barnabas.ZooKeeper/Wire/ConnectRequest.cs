namespace Barnabas.ZooKeeper.Wire;

/// <summary>The first frame of a client. A session id of 0 asks for a new session.</summary>
internal sealed record ConnectRequest(long LastZxid, int TimeoutMs, long SessionId, byte[] Password)
{
    public const int PasswordBytes = 16;

    /// <summary>Old clients omit the read-only flag at the end, and expect none in the response.</summary>
    public bool HasReadOnlyFlag { get; private init; } = true;

    /// <summary>Skips the protocol version, which has always been 0.</summary>
    public static ConnectRequest Read(JuteReader reader)
    {
        reader.Int();
        return new(reader.Long(), reader.Int(), reader.Long(), reader.Bytes() ?? []) { HasReadOnlyFlag = reader.Remaining > 0 };
    }

    public byte[] ToFrame() => new JuteWriter().Int(0).Long(LastZxid).Int(TimeoutMs).Long(SessionId).Bytes(Password).Bool(false).ToArray();
}
