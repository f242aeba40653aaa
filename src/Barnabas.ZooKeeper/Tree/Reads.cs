using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>Serves read-only requests. Stateless.</summary>
internal static class Reads
{
    public static Reply Answer(ZnodeTree tree, Caller caller, Operation read) => read.Code switch
    {
        OpCode.MultiRead => new() { Parts = [.. read.Parts.Select(part => Answer(tree, caller, part))] },
        OpCode.GetEphemerals => new() { Children = [.. tree.EphemeralsOf(caller.SessionId).Where(path => path.StartsWith(read.Path.Trim(), StringComparison.Ordinal))] },
        OpCode.WhoAmI => new() { Identities = [.. caller.Identities.Select(own => own with { Id = own.User })] },
        OpCode.Exists or OpCode.GetAcl or OpCode.GetData or OpCode.GetChildren or OpCode.GetChildren2 or OpCode.GetAllChildrenNumber =>
            tree[read.Path] is { } node ? Answer(tree, caller, read, node) : new(KeeperError.NoNode),
        OpCode.Reconfig => new(KeeperError.ReconfigDisabled),
        _ => new(KeeperError.Unimplemented),
    };

    private static Reply Answer(ZnodeTree tree, Caller caller, Operation read, Znode node) => read.Code switch
    {
        OpCode.GetAcl when caller.May(Permissions.Admin, node.Acls) => new() { Acls = node.Acls, Stat = node.Stat },
        _ when !caller.May(Permissions.Read, node.Acls) => new(KeeperError.NoAuth),
        OpCode.GetAcl => new() { Acls = [.. node.Acls.Select(WithoutHash)], Stat = node.Stat },
        OpCode.Exists or OpCode.GetData => new() { Data = node.Data, Stat = node.Stat },
        OpCode.GetAllChildrenNumber => new() { Count = tree.Subtree(read.Path).Count - 1 },
        _ => new() { Children = node.Children, Stat = node.Stat },
    };

    private static Acl WithoutHash(Acl acl) => acl.Identity.Scheme == "digest" ? acl with { Identity = acl.Identity with { Id = acl.Identity.User + ":x" } } : acl;
}
