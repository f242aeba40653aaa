using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>A record of the log. It has every input that applying it needs, so all servers get the same outcome. Immutable.</summary>
/// <param name="Kind">Decides which properties apply.</param>
/// <param name="Origin">The random id of the connection, or of the bootstrap attempt, that waits for the outcome; 0 if none does.</param>
internal sealed record Command(CommandKind Kind, long Origin = 0)
{
    private static readonly Operation NoOperation = new(OpCode.Ping);

    /// <summary>In Unix milliseconds.</summary>
    public long Time { get; init; }

    public Caller Caller { get; init; } = Caller.Nobody;

    public Operation Operation { get; init; } = NoOperation;

    public byte[] Data { get; init; } = [];

    public bool IsWellFormed => Kind is not (CommandKind.Open or CommandKind.Resume) || Session.Read(new(Data)).Id == Caller.SessionId;

    /// <exception cref="InvalidDataException">The record is damaged, or from a later release.</exception>
    public static Command Read(ReadOnlyMemory<byte> record)
    {
        var from = new JuteReader(record);
        var kind = (CommandKind)from.Int();
        return !Enum.IsDefined(kind) ? throw new InvalidDataException($"The log has a record of kind {kind}, which needs a later release.") : new(kind, from.Long())
        {
            Time = from.Long(),
            Caller = new(from.Long(), from.List(Identity.Read)),
            Data = from.Bytes() ?? [],
            Operation = OperationCodec.Read((OpCode)from.Int(), from),
        };
    }

    public byte[] ToRecord()
    {
        JuteWriter to = new JuteWriter().Int((int)Kind).Long(Origin).Long(Time).Long(Caller.SessionId).List(Caller.Identities, Identity.Write).Bytes(Data);
        return OperationCodec.Write(to.Int((int)Operation.Code), Operation).ToArray();
    }
}
