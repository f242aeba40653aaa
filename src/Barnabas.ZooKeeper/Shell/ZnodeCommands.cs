using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Shell;

/// <summary>The commands that read, write and watch znodes. Stateless.</summary>
internal static class ZnodeCommands
{
    public static IReadOnlyList<ShellCommand> All { get; } =
    [
        new("addWatch", "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE", "m:", 1, AddWatchAsync),
        new("create", "[-s] [-e] [-c] [-t ttl] path [data] [acl]", "s e c t:", 1, CreateAsync),
        new("delete", "[-v version] path", "v:", 1, DeleteAsync),
        new("deleteall", "path [-b batch size]", "b:", 1, DeleteAllAsync),
        new("get", "[-s] [-w] path", "s w", 1, GetAsync),
        new("getAcl", "[-s] path", "s", 1, call => ShowAsync(call, Operation.GetAcl(call.Path), reply => reply.Acls.Select(ShellText.Of))),
        new("getAllChildrenNumber", "path", "", 1, call => ShowAsync(call, new(OpCode.GetAllChildrenNumber) { Path = call.Path }, reply => [$"{reply.Count}"])),
        new("getEphemerals", "path", "", 0, call => ShowAsync(call, new(OpCode.GetEphemerals) { Path = call[0] ?? ZnodePath.Root }, reply => [ShellText.Of(reply.Children)])),
        new("ls", "[-s] [-w] [-R] path", "s w R", 1, ListAsync),
        new("removewatches", "path [-c|-d|-a] [-l]", "c d a l", 1, RemoveWatchesAsync),
        new("set", "[-s] [-v version] path data", "s v:", 2, call => ShowAsync(call, Operation.SetData(call.Path, call.Bytes(1), call.Version), _ => [])),
        new("setAcl", "[-s] [-v version] [-R] path acl", "s v: R", 2, SetAclAsync),
        new("stat", "[-w] path", "w", 1, call => ShowAsync(call, Operation.Exists(call.Path, Watches(call, "[-w]")), reply => ShellText.Of(reply.Stat))),
        new("sync", "path", "", 1, call => ShowAsync(call, Operation.Sync(call.Path), _ => ["Sync is OK"])),
    ];

    public static async Task ShowAsync(ShellCall call, Operation operation, Func<Reply, IEnumerable<string>> lines)
    {
        Reply reply = await call.SendAsync(operation).ConfigureAwait(false);
        call.Print(reply, lines(reply));
    }

    private static async Task GetAsync(ShellCall call)
    {
        Reply reply = await call.SendAsync(Operation.GetData(call.Path, Watches(call, "[-s] [-w]"))).ConfigureAwait(false);
        call.Data.WriteLine(ShellText.Of(reply.Data));
        call.Print(reply);
    }

    /// <summary>Visits a znode, then its children, then what is below each of them.</summary>
    public static async Task WalkAsync(ShellCall call, string top, bool watch, Action<string> visit)
    {
        await call.SendAsync(Operation.GetData(top, watch)).ConfigureAwait(false);
        visit(top);
        for (var unlisted = new Stack<string>([top]); unlisted.TryPop(out string? parent);)
        {
            Reply listed = await call.SendAsync(Operation.GetChildren(parent, watch), KeeperError.NoNode).ConfigureAwait(false);
            List<string> children = [.. listed.Children.Select(name => ZnodePath.Join(parent, name))];
            children.ForEach(visit);
            children.Reverse();
            children.ForEach(unlisted.Push);
        }
    }

    /// <summary>Before ZooKeeper 3.5, any word after the path asked for a watch.</summary>
    private static bool Watches(ShellCall call, string flags)
    {
        if (call[1] is not null)
        {
            call.Error.WriteLine($"'{call.Command.Name} path [watch]' has been deprecated. Please use '{call.Command.Name} {flags} path' instead.");
        }

        return call.Has("w") || call[1] is not null;
    }

    private static Task ListAsync(ShellCall call) => call.Has("R")
        ? WalkAsync(call, call.Path, Watches(call, "[-w]"), call.Out.WriteLine)
        : ShowAsync(call, Operation.GetChildren(call.Path, Watches(call, "[-w]")), reply => [ShellText.Of(reply.Children)]);

    private static async Task CreateAsync(ShellCall call)
    {
        bool isSequential = call.Has("s");
        CreateMode mode = (call.Has("c"), call.Has("e"), call.Has("t")) switch
        {
            (true, var isEphemeral, _) when isEphemeral || isSequential =>
                throw new ShellException("-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential."),
            (true, _, true) or (_, true, true) => throw new ShellException($"TTLs cannot be used with {(call.Has("c") ? "Container" : "Ephemeral")} znodes"),
            (true, _, _) => CreateMode.Container,
            (_, true, _) => isSequential ? CreateMode.EphemeralSequential : CreateMode.Ephemeral,
            (_, _, true) => isSequential ? CreateMode.PersistentSequentialWithTtl : CreateMode.PersistentWithTtl,
            _ => isSequential ? CreateMode.PersistentSequential : CreateMode.Persistent,
        };
        var create = Operation.Create(call.Path, call.Bytes(1), mode, call[2] is { } acls ? ShellText.ParseAcls(acls) : null);
        Reply created = await call.SendAsync(create with { TtlMs = call.Number("t") ?? 0 }).ConfigureAwait(false);
        call.Error.WriteLine($"Created {created.Path}");
    }

    /// <summary>Apache's shell ignores a version in the old form, and deletes whatever is there. This one honors it.</summary>
    private static Task<Reply> DeleteAsync(ShellCall call)
    {
        if (call[1] is not null)
        {
            call.Error.WriteLine("'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.");
        }

        return call.SendAsync(Operation.Delete(call.Path, int.TryParse(call[1], out int version) ? version : call.Version));
    }

    private static async Task DeleteAllAsync(ShellCall call)
    {
        // Its last step would fail, but only after everything else was gone.
        if (call.Path == ZnodePath.Root && call.Client.Chroot.Length == 0)
        {
            throw new ShellException(ShellText.Of(KeeperError.BadArguments, call.Path));
        }

        int size = (int)Math.Clamp(call.Number("b", "an int") ?? 1000, 1, int.MaxValue);
        Stack<Operation> deletions = new();
        await WalkAsync(call, call.Path, watch: false, path => deletions.Push(Operation.Delete(path))).ConfigureAwait(false);
        foreach (Operation[] batch in deletions.Chunk(size))
        {
            if (!(await call.Client.SendAsync(Operation.Multi(batch)).ConfigureAwait(false)).IsOk)
            {
                throw new ShellException("Failed to delete some node(s) in the subtree!");
            }
        }
    }

    private static async Task SetAclAsync(ShellCall call)
    {
        var write = Operation.SetAcl(call.Path, ShellText.ParseAcls(call[1]!), call.Version);
        if (!call.Has("R"))
        {
            await ShowAsync(call, write, _ => []).ConfigureAwait(false);
            return;
        }

        List<string> paths = [];
        await WalkAsync(call, call.Path, watch: false, paths.Add).ConfigureAwait(false);
        foreach (string path in paths)
        {
            if (await call.Client.SendAsync(write with { Path = path }).ConfigureAwait(false) is { IsOk: false } refused)
            {
                call.Error.WriteLine(ShellText.Of(refused.Error, path));
            }
        }
    }

    private static Task<Reply> AddWatchAsync(ShellCall call) => call.SendAsync(Operation.AddWatch(call.Path, call["m"]?.ToUpperInvariant() switch
    {
        "PERSISTENT" => false,
        "PERSISTENT_RECURSIVE" or null => true,
        _ => throw new ShellException(call.Command.Usage),
    }));

    private static Task<Reply> RemoveWatchesAsync(ShellCall call) => call.SendAsync(new(OpCode.RemoveWatches)
    {
        Path = call.Path,
        Kinds = call.Has("c") ? WatchKinds.Children : call.Has("d") ? WatchKinds.Data | WatchKinds.Existence : WatchKinds.All,
    });
}
