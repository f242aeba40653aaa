using System.Security.Cryptography;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>
/// The replicated state: the tree and the sessions. A pure state machine that applies committed commands. Zxids count as in Apache ZooKeeper: one for each
/// write, even a failed one, and one for each session that begins or ends. Not thread-safe.
/// </summary>
internal sealed class KeeperMachine(ZnodeTree tree, IEnumerable<(Session Session, long Connection)> sessions)
{
    private const int SnapshotVersion = 0;

    private readonly Dictionary<long, (Session Session, long Connection)> _sessions = sessions.ToDictionary(held => held.Session.Id);

    public ZnodeTree Tree => tree;

    public IEnumerable<Session> Sessions => _sessions.Values.Select(held => held.Session);

    /// <summary>The zxid at which the data was imported from Apache ZooKeeper, or 0.</summary>
    public long ImportedZxid { get; init; }

    /// <summary>Chosen at random when the ensemble is bootstrapped.</summary>
    public long EnsembleId { get; set; }

    public static KeeperMachine Empty() => new(new(ZnodeTree.BuiltIn), []);

    /// <exception cref="InvalidDataException">The records are damaged, or from a later release.</exception>
    public static KeeperMachine Restore(IEnumerable<ReadOnlyMemory<byte>> snapshot)
    {
        IEnumerable<JuteReader> records = snapshot.Select(record => new JuteReader(record));
        JuteReader header = records.First();
        (int version, long ensemble, long zxid, long imported, int sessions) = (header.Int(), header.Long(), header.Long(), header.Long(), header.Int());
        if (version != SnapshotVersion)
        {
            throw new InvalidDataException($"The snapshot has version {version}, which needs a later release.");
        }

        var tree = new ZnodeTree(records.Skip(1 + sessions).Select(from => KeyValuePair.Create(from.Text(), Znode.Read(from)))) { Zxid = zxid };
        return new(tree, records.Skip(1).Take(sessions).Select(from => (Session.Read(new(from.Bytes())), from.Long()))) { EnsembleId = ensemble, ImportedZxid = imported };
    }

    /// <summary>Captures the state now. The records are encoded as they are read, on any thread.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Snapshot() => _sessions.Values.ToArray()
        .Select(held => new JuteWriter().Bytes(held.Session.ToFrame()).Long(held.Connection))
        .Prepend(new JuteWriter().Int(SnapshotVersion).Long(EnsembleId).Long(tree.Zxid).Long(ImportedZxid).Int(_sessions.Count))
        .Concat(tree.Nodes.ToArray().Select(node => node.Value.Write(new JuteWriter().Text(node.Key))))
        .Select(record => record.Written);

    public bool Has(long sessionId) => _sessions.ContainsKey(sessionId);

    public (Reply Reply, TreeChange[] Changes) Apply(Command command) => (Decide(command), tree.Commit());

    private Reply Decide(Command command) => command.Kind switch
    {
        CommandKind.Open => Open(Session.Read(new(command.Data)), command.Origin),
        CommandKind.Sweep => Sweep(command.Time),
        _ when !Has(command.Caller.SessionId) => new(KeeperError.SessionExpired),
        CommandKind.Resume => Resume(Session.Read(new(command.Data)), command.Origin),
        CommandKind.Expire => Close(command.Caller.SessionId),
        // A request that is still in flight when its client reconnects must not take effect after the client has looked for its outcome.
        _ when _sessions[command.Caller.SessionId].Connection != command.Origin => new(KeeperError.SessionMoved),
        _ when command.Operation.Code == OpCode.Sync => new() { Path = command.Operation.Path },
        _ when command.Operation.Code == OpCode.CloseSession => Close(command.Caller.SessionId),
        _ => Write(command),
    };

    private Reply Write(Command command)
    {
        tree.Zxid++;
        return new Transaction(tree, command.Caller, command.Time).Apply(command.Operation);
    }

    private Reply Open(Session session, long connection)
    {
        tree.Zxid++;
        return _sessions.TryAdd(session.Id, (session, connection)) ? Reply.Ok : new(KeeperError.SessionExpired);
    }

    private Reply Resume(Session session, long connection)
    {
        if (!CryptographicOperations.FixedTimeEquals(session.Password, _sessions[session.Id].Session.Password))
        {
            return new(KeeperError.SessionExpired);
        }

        _sessions[session.Id] = (session, connection);
        return Reply.Ok;
    }

    private Reply Close(long sessionId)
    {
        tree.Zxid++;
        _sessions.Remove(sessionId);
        Array.ForEach(tree.EphemeralsOf(sessionId), tree.Remove);
        return Reply.Ok;
    }

    private Reply Sweep(long now)
    {
        tree.Zxid++;
        Array.ForEach([.. tree.Unused(now)], tree.Remove);
        return Reply.Ok;
    }
}
