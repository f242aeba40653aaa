using Barnabas.Raft.Consensus;
using Barnabas.ZooKeeper.Ensemble;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Fuzzing.Targets;

/// <summary>What ZooKeeper's server and client read from the network. The first byte chooses the kind of frame.</summary>
internal sealed class JuteTarget() : FuzzTarget("jute")
{
    private const long Ensemble = 7;

    private static readonly Operation Multi = Operation.Multi(Operation.Create("/a", [1, 2]), Operation.SetData("/a", null), Operation.Check("/", 0), Operation.Delete("/a"));
    private static readonly FetchRequest Fetch = new(1, new(1, Guid.Empty), new(0, 0), 0, 500);

    private enum Frame : byte
    {
        Request,
        Reply,
        Connect,
        Session,
        Event,
        Command,
        PeerRequest,
        PeerResponse,
    }

    public override IEnumerable<byte[]> Samples =>
    [
        .. new[] { Multi, Operation.SetAcl("/a", Acl.WorldReadable), Operation.AddAuth("digest", "a:b"), new(OpCode.SetWatches2) { Watches = [("/a", WatchKinds.All)] } }
            .Select(static request => Of(Frame.Request, OperationCodec.Write(new JuteWriter().Int((int)request.Code), request).ToArray())),
        Of(Frame.Reply, new JuteWriter().Int((int)OpCode.GetChildren).Texts(["b", "a"]).ToArray()),
        Of(Frame.Connect, new ConnectRequest(1, 30_000, 2, new byte[ConnectRequest.PasswordBytes]).ToFrame()),
        Of(Frame.Session, Session.None.ToFrame()),
        Of(Frame.Event, new JuteWriter().Int(1).Int(3).Text("/a").ToArray()),
        Of(Frame.Command, new Command(CommandKind.Request) { Operation = Multi }.ToRecord()),
        Of(Frame.PeerRequest, PeerCodec.Write(Ensemble, 1, new Proposal(1, [[1, 2]], [3])).ToArray()),
        Of(Frame.PeerResponse, PeerCodec.Write(Ensemble, new FetchResponse(default, new(1, 1), 5)).ToArray()),
    ];

    public override IEnumerable<byte[]> Tokens =>
        [.. Hex("FFFFFFFF", "7FFFFFFF", "80000000"), .. Enum.GetValues<OpCode>().Select(static code => new JuteWriter().Int((int)code).ToArray())];

    protected override bool Accepts(byte[] input) => input.Length > 0 && Passes<InvalidDataException>(() => Read((Frame)(input[0] % 8), input.AsMemory(1)));

    private static byte[] Of(Frame frame, byte[] body) => [(byte)frame, .. body];

    private static object Read(Frame frame, ReadOnlyMemory<byte> body)
    {
        JuteReader from = new(body);
        return frame switch
        {
            Frame.Request => ReadRequest(from),
            Frame.Reply => ReplyCodec.Read((OpCode)from.Int(), from),
            Frame.Connect => ConnectRequest.Read(from),
            Frame.Session => Session.Read(from),
            Frame.Event => WatchedEvent.Read(from),
            Frame.Command => Command.Read(body).IsWellFormed,
            Frame.PeerRequest => PeerCodec.ReadRequest(Ensemble, 1, from),
            _ => PeerCodec.ReadResponse(Ensemble, Fetch, from),
        };
    }

    /// <summary>A server writes a request into its log, so every server must be able to read it from there.</summary>
    private static Operation ReadRequest(JuteReader from)
    {
        Operation request = OperationCodec.Read((OpCode)from.Int(), from);
        byte[] written = OperationCodec.Write(new(), request).ToArray();
        return Passes<InvalidDataException>(() => OperationCodec.Read(request.Code, new(written)))
            ? request
            : throw new InvalidOperationException($"{request} cannot be read after it was written.");
    }
}
