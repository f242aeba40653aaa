using System.Globalization;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>
/// Validates and applies one write. The checks are in Apache ZooKeeper's order, so a request with two faults gets the same error. The log holds requests, not
/// their effects: a changed rule needs a new <see cref="CommandKind"/>, or old logs would replay differently.
/// </summary>
internal sealed class Transaction(ZnodeTree tree, Caller caller, long time)
{
    private int _aclBudget = 1 << 20;

    public Reply Apply(Operation write) => write.Code switch
    {
        OpCode.Multi => Multi(write.Parts),
        _ when write.PathError is not null => new(KeeperError.BadArguments),
        _ when write.IsCreate => Create(write),
        OpCode.Delete => Delete(write),
        OpCode.SetData => Refusal(write, Permissions.Write) ?? new() { Stat = tree.SetData(write.Path, write.Data, After(tree[write.Path]!.Version), time) },
        OpCode.SetAcl => SetAcl(write),
        OpCode.Check => Refusal(write, Permissions.Read) ?? Reply.Ok,
        _ => new(KeeperError.Unimplemented),
    };

    private static bool Expects(Operation write, int version) => write.Version == Operation.AnyVersion || write.Version == version;

    /// <summary>A version that has wrapped around skips -1, with which a conditional write would match every version.</summary>
    private static int After(int version) => version + 1 == Operation.AnyVersion ? 0 : version + 1;

    private Reply Multi(IReadOnlyList<Operation> parts)
    {
        List<Reply> replies = [];
        foreach (Operation part in parts)
        {
            replies.Add(Apply(part));
            if (replies[^1] is { IsOk: false } failed)
            {
                tree.Undo();
                return failed with { Parts = [.. replies, .. Enumerable.Repeat(new Reply(KeeperError.RuntimeInconsistency), parts.Count - replies.Count)] };
            }
        }

        return new() { Parts = replies };
    }

    private Reply Create(Operation create)
    {
        if (!Enum.IsDefined(create.Mode) || (create.Mode > CreateMode.Container ? create.TtlMs is <= 0 or > Znode.MaxTtlMs : create.TtlMs != 0))
        {
            return new(KeeperError.BadArguments);
        }

        if (caller.Resolve(create.Acls, ref _aclBudget) is not { } acls)
        {
            return new(KeeperError.InvalidAcl);
        }

        if (tree[ZnodePath.Parent(create.Path)] is not { } parent)
        {
            return new(KeeperError.NoNode);
        }

        string path = create.IsSequential ? create.Path + parent.Creations.ToString("D10", CultureInfo.InvariantCulture) : create.Path;
        var node = new Znode(create.Data, acls, tree.Zxid, time)
        {
            Owner = create.Mode is CreateMode.Ephemeral or CreateMode.EphemeralSequential ? caller.SessionId : 0,
            TtlMs = create.Mode == CreateMode.Container ? Znode.Container : create.TtlMs,
        };
        return !caller.May(Permissions.Create, parent.Acls) ? new(KeeperError.NoAuth)
            : tree[path] is not null ? new(KeeperError.NodeExists)
            : parent.Owner != 0 ? new(KeeperError.NoChildrenForEphemerals)
            : new() { Path = path, Stat = tree.Add(path, node) };
    }

    private Reply Delete(Operation delete)
    {
        KeeperError error = ZnodeTree.BuiltIn.ContainsKey(delete.Path) ? KeeperError.BadArguments
            : tree[ZnodePath.Parent(delete.Path)] is { } parent && !caller.May(Permissions.Delete, parent.Acls) ? KeeperError.NoAuth
            : tree[delete.Path] is not { } node ? KeeperError.NoNode
            : !Expects(delete, node.Version) ? KeeperError.BadVersion
            : !node.Children.IsEmpty ? KeeperError.NotEmpty
            : KeeperError.Ok;
        if (error == KeeperError.Ok)
        {
            tree.Remove(delete.Path);
        }

        return new(error);
    }

    private Reply SetAcl(Operation write)
    {
        Znode? node = tree[write.Path];
        return caller.Resolve(write.Acls, ref _aclBudget) is { } acls
            ? Refusal(write, Permissions.Admin) ?? new() { Stat = tree.Replace(write.Path, node! with { Acls = acls, Aversion = After(node.Aversion) }) }
            : new(KeeperError.InvalidAcl);
    }

    private Reply? Refusal(Operation write, Permissions needed) =>
        tree[write.Path] is not { } node ? new(KeeperError.NoNode)
        : !caller.May(needed, node.Acls) ? new(KeeperError.NoAuth)
        : !Expects(write, write.Code == OpCode.SetAcl ? node.Aversion : node.Version) ? new(KeeperError.BadVersion)
        : null;
}
