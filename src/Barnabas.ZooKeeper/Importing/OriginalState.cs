using System.Buffers.Binary;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Importing;

/// <summary>
/// Apache ZooKeeper's state, rebuilt from a snapshot and the transactions after it. The snapshot was written while the tree changed, so it may have some of
/// their effects already. That does no harm, because a transaction holds absolute values. A pure state machine.
/// </summary>
internal sealed class OriginalState
{
    private readonly Dictionary<string, Znode> _nodes = new(ZnodeTree.BuiltIn);
    private readonly Dictionary<long, int> _timeouts = [];

    /// <summary>The paths at which each session has ever had an ephemeral znode.</summary>
    private readonly Dictionary<long, List<string>> _owned = [];

    public long Zxid { get; private set; }

    /// <summary>Reads the sessions, the table of ACLs and the znodes of a snapshot. The root has the empty path, and a slash ends the list.</summary>
    public static OriginalState Read(JuteReader from, long zxid)
    {
        var state = new OriginalState { Zxid = zxid };
        Dictionary<long, IReadOnlyList<Acl>> acls = new() { [-1] = Acl.Open };
        from.List(session => state._timeouts[session.Long()] = session.Int());
        from.List(entry => acls[entry.Long()] = Acl.ReadList(entry));
        while (from.Text() is not "/" and var path)
        {
            // An ACL that is newer than the table is restored by its transaction.
            var node = Znode.Read(from.Bytes(), acls.GetValueOrDefault(from.Long(), []), from);
            state.Put(path.Length == 0 ? ZnodePath.Root : path, node.Owner switch
            {
                long.MinValue => node with { Owner = 0, TtlMs = Znode.Container },
                var owner when owner >>> 40 == 0xff0000 && !state._timeouts.ContainsKey(owner) => node with { Owner = 0, TtlMs = owner & Znode.MaxTtlMs },
                _ => node,
            });
        }

        return state;
    }

    public void Replay(JuteReader transaction)
    {
        (long session, _, long zxid, long time, var code) = (transaction.Long(), transaction.Int(), transaction.Long(), transaction.Long(), (OpCode)transaction.Int());
        if (zxid > Zxid)
        {
            // The upper half of a zxid is the leader's epoch. The lower half counts from 1 within each epoch.
            Zxid = zxid == Zxid + 1 || (uint)zxid == 1 ? zxid : throw new InvalidDataException($"The transactions between 0x{Zxid:x} and 0x{zxid:x} are missing.");
            Apply(code, transaction, session, time);
        }
    }

    /// <summary>Clients may have seen the zxid at which the last epoch began, even if nothing was written in it.</summary>
    public KeeperMachine ToMachine(long epoch)
    {
        Array.ForEach([.. _owned.Keys.Except(_timeouts.Keys)], Close);
        if (_nodes.FirstOrDefault(node => node.Value.Acls.Count == 0).Key is { } path)
        {
            throw new InvalidDataException($"The ACL of {path} is missing.");
        }

        var tree = new ZnodeTree(_nodes) { Zxid = Math.Max(Zxid, epoch << 32) };
        return new(tree, _timeouts.Select(session => (new Session(session.Value, session.Key, PasswordOf(session.Key)), 0L))) { ImportedZxid = tree.Zxid };
    }

    /// <summary>Apache ZooKeeper stores no passwords, but derives them with <c>java.util.Random</c>. With the same ones, clients keep their sessions.</summary>
    private static byte[] PasswordOf(long session)
    {
        const long Multiplier = 0x5deece66d;
        byte[] password = new byte[ConnectRequest.PasswordBytes];
        long seed = session ^ 0xb3415c00L ^ Multiplier;
        for (int at = 0; at < password.Length; at += sizeof(int))
        {
            seed = (seed * Multiplier) + 11;
            BinaryPrimitives.WriteInt32LittleEndian(password.AsSpan(at), (int)(seed >> 16));
        }

        return password;
    }

    /// <summary>The paths that the end of a session deleted. The list is optional, and so is the digest after it.</summary>
    private static List<string> EphemeralsIn(JuteReader from)
    {
        const int DigestVersion = 2;
        int count = from.Remaining == 0 ? 0 : from.Int();
        // Two paths would not fit into the eight bytes of a digest.
        return count == DigestVersion && from.Remaining == sizeof(long)
            ? []
            : [.. Enumerable.Range(0, Math.Clamp(count, 0, from.Remaining)).Select(_ => from.Text())];
    }

    private void Apply(OpCode code, JuteReader from, long session, long time)
    {
        switch (code)
        {
            case OpCode.Create or OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl:
                string path = from.Text();
                var created = new Znode(from.Bytes(), Acl.ReadList(from), Zxid, time) { Owner = code is OpCode.Create or OpCode.Create2 && from.Bool() ? session : 0 };
                int creations = from.Int();
                Put(path, created with { TtlMs = code == OpCode.CreateTtl ? from.Long() : code == OpCode.CreateContainer ? Znode.Container : 0 });
                Change(ZnodePath.Parent(path), parent => parent with { Creations = creations, Pzxid = Math.Max(parent.Pzxid, Zxid) });
                break;
            case OpCode.Delete or OpCode.DeleteContainer:
                Delete(from.Text());
                break;
            case OpCode.SetData or OpCode.Reconfig:
                Change(from.Text(), node => node with { Data = from.Bytes(), Version = from.Int(), Mzxid = Zxid, Mtime = time });
                break;
            case OpCode.SetAcl:
                Change(from.Text(), node => node with { Acls = Acl.ReadList(from), Aversion = from.Int() });
                break;
            case OpCode.Multi:
                List<(OpCode Code, JuteReader Body)> parts = from.List(part => ((OpCode)part.Int(), new JuteReader(part.Bytes())));
                if (!parts.Exists(part => part.Code == OpCode.Error))
                {
                    parts.ForEach(part => Apply(part.Code, part.Body, session, time));
                }

                break;
            case OpCode.CreateSession:
                _timeouts[session] = from.Int();
                break;
            case OpCode.CloseSession:
                Close(session);
                // The snapshot may have a parent from before this transaction, and yet lack its child.
                EphemeralsIn(from).ForEach(ChangeParentOf);
                break;
            case not (OpCode.Check or OpCode.Error):
                throw new InvalidDataException($"Transaction 0x{Zxid:x} has the unknown type {code}.");
        }
    }

    private void Close(long session)
    {
        _timeouts.Remove(session);
        _owned.Remove(session, out List<string>? paths);
        paths?.FindAll(path => _nodes.GetValueOrDefault(path)?.Owner == session).ForEach(Delete);
    }

    private void Put(string path, Znode node)
    {
        _nodes[path] = node;
        if (node.Owner != 0)
        {
            _owned.TryAdd(node.Owner, []);
            _owned[node.Owner].Add(path);
        }
    }

    private void Delete(string path)
    {
        _nodes.Remove(path);
        ChangeParentOf(path);
    }

    private void ChangeParentOf(string path) => Change(ZnodePath.Parent(path), parent => parent with { Pzxid = Math.Max(parent.Pzxid, Zxid) });

    private void Change(string path, Func<Znode, Znode> change)
    {
        if (_nodes.TryGetValue(path, out Znode? node))
        {
            _nodes[path] = change(node);
        }
    }
}
