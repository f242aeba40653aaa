using Barnabas.ZooKeeper.Security;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Serving;

/// <summary>Requests on a small tree, so that they collide, with a share of wrong ones.</summary>
internal sealed class RandomOperations(Random random)
{
    private static readonly Identity[] Identities =
    [
        Identity.Anyone, Identity.Anyone, Identity.Creator, ServerSecurity.DigestOf([.. "ann:secret"u8]), new("ip", "127.0.0.1"), new("ip", "127.9.9.9/8"),
        new("ip", "10.0.0.0/8"), new("ip", "127.1"), new("digest", "ann"), new("world", "nobody"), new("unknown", "x"),
    ];

    private readonly List<string> _created = ["/a"];

    public void OnCreated(string path) => _created.Add(path);

    public Operation Next() => random.Next(24) switch
    {
        < 9 => Write(),
        < 12 => Operation.Multi([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => random.Next(4) == 0 ? Operation.Check(AnyPath(), Version()) : Write())]),
        < 14 => Operation.Exists(AnyPath(), watch: true),
        < 16 => Operation.GetData(AnyPath(), random.Next(4) > 0),
        < 18 => Operation.GetChildren(AnyPath(), random.Next(4) > 0) with { Code = Any(OpCode.GetChildren, OpCode.GetChildren2) },
        18 => Operation.GetAcl(AnyPath()),
        19 => Operation.SetAcl(OrdinaryPath(), Acls(), Version()),
        20 => new(Any(OpCode.GetEphemerals, OpCode.GetAllChildrenNumber, OpCode.Sync)) { Path = AnyPath() },
        21 => new(OpCode.MultiRead) { Parts = [Operation.GetData(AnyPath()), Operation.GetChildren(AnyPath())] },
        // Not CheckWatches, for which Apache ZooKeeper 3.8 also counts the watches of other sessions.
        _ => new(OpCode.RemoveWatches) { Path = AnyPath(), Kinds = Any(WatchKinds.Children, WatchKinds.Data | WatchKinds.Existence, WatchKinds.All) },
    };

    private Operation Write() => random.Next(8) switch
    {
        < 3 => Create(random.Next(3) > 0 ? Any(CreateMode.Persistent, CreateMode.Ephemeral) : Any(Enum.GetValues<CreateMode>())),
        < 6 => Operation.Delete(AnyPath(), Version()),
        _ => Operation.SetData(AnyPath(), Data(), Version()),
    };

    private Operation Create(CreateMode mode) => Operation.Create(AnyPath(), Data(), mode, Acls()) with { TtlMs = mode > CreateMode.Container ? 1_000_000_000 : 0 };

    private string OrdinaryPath() => string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => Any("/a", "/ü")));

    private string AnyPath() => random.Next(20) switch
    {
        0 => "/",
        < 5 => _created[^random.Next(1, Math.Min(_created.Count, 6) + 1)],
        _ => OrdinaryPath(),
    };

    private int Version() => random.Next(3) > 0 ? Operation.AnyVersion : random.Next(3);

    private byte[]? Data() => random.Next(6) == 0 ? null : random.GetItems<byte>([0, 65, 255], random.Next(5));

    private IReadOnlyList<Acl> Acls() => random.Next(3) > 0 ? Acl.Open : [.. Enumerable.Range(0, random.Next(3)).Select(_ => new Acl((Permissions)random.Next(32), Any(Identities)))];

    private T Any<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
