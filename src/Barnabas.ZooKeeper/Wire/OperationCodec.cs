namespace Barnabas.ZooKeeper.Wire;

/// <summary>The bodies of requests. Stateless.</summary>
internal static class OperationCodec
{
    /// <summary>The lists of a SetWatches2 request, in order. SetWatches has the first three.</summary>
    private static readonly WatchKinds[] WatchLists = [WatchKinds.Data, WatchKinds.Existence, WatchKinds.Children, WatchKinds.Persistent, WatchKinds.Recursive];

    /// <summary>What CheckWatches and RemoveWatches mean by each number.</summary>
    private static readonly WatchKinds[] WatcherTypes =
        [WatchKinds.None, WatchKinds.Children, WatchKinds.Data | WatchKinds.Existence, WatchKinds.All, WatchKinds.Persistent, WatchKinds.Recursive];

    public static byte[] ToFrame(int xid, Operation operation) => Write(new JuteWriter().Int(xid).Int((int)operation.Code), operation).ToArray();

    public static JuteWriter Write(JuteWriter to, Operation operation) => operation.Code switch
    {
        OpCode.Create or OpCode.Create2 or OpCode.CreateContainer => WriteCreate(to, operation),
        OpCode.CreateTtl => WriteCreate(to, operation).Long(operation.TtlMs),
        OpCode.Delete or OpCode.Check => to.Text(operation.Path).Int(operation.Version),
        OpCode.Exists or OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2 => to.Text(operation.Path).Bool(operation.Watch),
        OpCode.SetData => to.Text(operation.Path).Bytes(operation.Data).Int(operation.Version),
        OpCode.SetAcl => to.Text(operation.Path).List(operation.Acls, Acl.Write).Int(operation.Version),
        OpCode.GetAcl or OpCode.Sync or OpCode.GetEphemerals or OpCode.GetAllChildrenNumber or OpCode.DeleteContainer => to.Text(operation.Path),
        OpCode.Multi or OpCode.MultiRead => operation.Parts.Aggregate(to, WritePart).Int(-1).Bool(true).Int(-1),
        OpCode.CheckWatches or OpCode.RemoveWatches => to.Text(operation.Path).Int(Array.IndexOf(WatcherTypes, operation.Kinds)),
        OpCode.AddWatch => to.Text(operation.Path).Int(operation.Kinds == WatchKinds.Recursive ? 1 : 0),
        OpCode.SetWatches or OpCode.SetWatches2 => WriteWatches(to, operation),
        OpCode.Auth => to.Int(0).Text(operation.Scheme).Bytes(operation.Data),
        OpCode.Sasl => to.Bytes(operation.Data),
        OpCode.Reconfig => to.Raw(operation.Data),
        _ => to,
    };

    /// <exception cref="InvalidDataException">The bytes are not such a request.</exception>
    public static Operation Read(OpCode code, JuteReader from) => code switch
    {
        OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl =>
            new(code) { Path = from.Text(), Data = from.Bytes(), Acls = Acl.ReadList(from), Mode = (CreateMode)from.Int(), TtlMs = code == OpCode.CreateTtl ? from.Long() : 0 },
        OpCode.Delete or OpCode.Check => new(code) { Path = from.Text(), Version = from.Int() },
        OpCode.Exists or OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2 => new(code) { Path = from.Text(), Watch = from.Bool() },
        OpCode.SetData => new(code) { Path = from.Text(), Data = from.Bytes(), Version = from.Int() },
        OpCode.SetAcl => new(code) { Path = from.Text(), Acls = Acl.ReadList(from), Version = from.Int() },
        OpCode.GetAcl or OpCode.Sync or OpCode.GetEphemerals or OpCode.GetAllChildrenNumber or OpCode.DeleteContainer => new(code) { Path = from.Text() },
        OpCode.Multi or OpCode.MultiRead => new(code) { Parts = ReadParts(code, from) },
        OpCode.CheckWatches or OpCode.RemoveWatches => new(code) { Path = from.Text(), Kinds = WatcherTypes.ElementAtOrDefault(from.Int()) },
        OpCode.AddWatch => Operation.AddWatch(from.Text(), recursive: from.Int() == 1),
        OpCode.SetWatches or OpCode.SetWatches2 =>
            new(code) { SeenZxid = from.Long(), Watches = [.. ListsOf(code).SelectMany(kind => from.Texts().Select(path => (path, kind)))] },
        OpCode.Auth => new(code) { Version = from.Int(), Scheme = from.Text(), Data = from.Bytes() },
        OpCode.Sasl => new(code) { Data = from.Bytes() },
        _ => new(code),
    };

    private static WatchKinds[] ListsOf(OpCode code) => code == OpCode.SetWatches ? WatchLists[..3] : WatchLists;

    private static JuteWriter WriteCreate(JuteWriter to, Operation create) => to.Text(create.Path).Bytes(create.Data).List(create.Acls, Acl.Write).Int((int)create.Mode);

    /// <summary>A multi uses only the original form of requests that have two forms.</summary>
    private static JuteWriter WritePart(JuteWriter to, Operation part) =>
        Write(to.Int((int)(part.Code switch { OpCode.Create2 => OpCode.Create, OpCode.GetChildren2 => OpCode.GetChildren, var code => code })).Bool(false).Int(-1), part);

    private static JuteWriter WriteWatches(JuteWriter to, Operation operation) => ListsOf(operation.Code).Aggregate(
        to.Long(operation.SeenZxid), (writer, kind) => writer.Texts([.. operation.Watches.Where(watch => watch.Kinds.HasFlag(kind)).Select(watch => watch.Path)]));

    private static List<Operation> ReadParts(OpCode multi, JuteReader from)
    {
        List<Operation> parts = [];
        while (((OpCode)from.Int(), from.Bool(), from.Int()) is (var code, false, _))
        {
            bool isAllowed = multi == OpCode.MultiRead
                ? code is OpCode.GetData or OpCode.GetChildren
                : code is OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl or OpCode.Delete or OpCode.SetData or OpCode.Check;
            parts.Add(isAllowed ? Read(code, from) : throw new InvalidDataException($"{code} cannot be a part of {multi}."));
        }

        return parts;
    }
}
