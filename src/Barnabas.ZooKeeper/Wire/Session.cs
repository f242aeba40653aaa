namespace Barnabas.ZooKeeper.Wire;

/// <summary>A session as a server grants it in its first frame. The password lets the client resume it on another connection.</summary>
internal sealed record Session(int TimeoutMs, long Id, byte[] Password)
{
    /// <summary>The response to a client whose session has expired.</summary>
    public static Session None { get; } = new(0, 0, new byte[ConnectRequest.PasswordBytes]);

    public static Session Read(JuteReader reader)
    {
        reader.Int();
        return new(reader.Int(), reader.Long(), reader.Bytes() ?? []);
    }

    public byte[] ToFrame() => new JuteWriter().Int(0).Int(TimeoutMs).Long(Id).Bytes(Password).Bool(false).ToArray();
}
