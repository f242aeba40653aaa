using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Serving;

/// <summary>The watches of one server's connections. They are not replicated: a client sets them again when it reconnects. Guarded by the service's lock.</summary>
internal sealed class WatchTable
{
    /// <summary>Roughly what a watch costs besides its path, in bytes.</summary>
    private const int Overhead = 352;

    private readonly Dictionary<string, Dictionary<ClientConnection, WatchKinds>> _byPath = new(StringComparer.Ordinal);
    private readonly Dictionary<ClientConnection, (HashSet<string> Paths, long Bytes)> _byConnection = [];
    private readonly Dictionary<ClientConnection, (List<Renewal> Renewals, long Bytes)> _unreadable = [];

    public IEnumerable<(string Path, long SessionId)> All => _byPath.SelectMany(path => path.Value.Keys.Select(watcher => (path.Key, watcher.Session.Id)));

    public long BytesOf(ClientConnection watcher) =>
        _byConnection.GetValueOrDefault(watcher).Bytes + _unreadable.GetValueOrDefault(watcher).Bytes;

    public bool Has(ClientConnection watcher, string path, WatchKinds anyOf) => (KindsOf(watcher, path) & anyOf) != 0;

    public void Add(ClientConnection watcher, string path, WatchKinds kinds)
    {
        if (kinds == WatchKinds.None)
        {
            return;
        }

        (HashSet<string> paths, long bytes) = _byConnection.TryGetValue(watcher, out var own) ? own : ([], 0);
        _byConnection[watcher] = (paths, paths.Add(path) ? bytes + CostOf(path) : bytes);
        _byPath.TryAdd(path, []);
        _byPath[path][watcher] = KindsOf(watcher, path) | kinds;
    }

    /// <summary>Returns whether there was such a watch.</summary>
    public bool Remove(ClientConnection watcher, string path, WatchKinds kinds)
    {
        if (!Has(watcher, path, kinds))
        {
            return false;
        }

        Dictionary<ClientConnection, WatchKinds> watchers = _byPath[path];
        if ((watchers[watcher] &= ~kinds) == WatchKinds.None)
        {
            (HashSet<string> paths, long bytes) = _byConnection[watcher];
            paths.Remove(path);
            _byConnection[watcher] = (paths, bytes - CostOf(path));
            watchers.Remove(watcher);
        }

        if (watchers.Count == 0)
        {
            _byPath.Remove(path);
        }

        return true;
    }

    public void RemoveAll(ClientConnection watcher)
    {
        foreach (string path in _byConnection.GetValueOrDefault(watcher).Paths?.ToArray() ?? [])
        {
            Remove(watcher, path, WatchKinds.All);
        }

        _byConnection.Remove(watcher);
        _unreadable.Remove(watcher);
    }

    /// <summary>Sets the watches of a client that has reconnected, and fires those whose change it has missed.</summary>
    public void Renew(ClientConnection watcher, Operation renewal, ZnodeTree tree)
    {
        foreach ((string path, WatchKinds kind) in renewal.Watches)
        {
            Renew(watcher, new Renewal(path, kind, renewal.SeenZxid), tree[path]);
        }
    }

    /// <summary>Clients may renew before they log in, so the watches on znodes that they could not read are judged again.</summary>
    public void OnLogin(ClientConnection watcher, ZnodeTree tree)
    {
        if (_unreadable.Remove(watcher, out var held))
        {
            foreach (Renewal renewal in held.Renewals)
            {
                Remove(watcher, renewal.Path, renewal.Kind);
                Renew(watcher, renewal, tree[renewal.Path]);
            }
        }
    }

    /// <summary>Notifies each watcher once, however many of its watches match.</summary>
    public void Fire(TreeChange change)
    {
        WatchKinds ending = WatchRules.EndedBy(change.Type);
        List<ClientConnection> watchers = [.. WatchersOf(change.Path, ending | WatchKinds.Persistent)];
        if (change.Type != EventType.NodeChildrenChanged)
        {
            for (string? path = change.Path; path is not null; path = path == ZnodePath.Root ? null : ZnodePath.Parent(path))
            {
                watchers.AddRange(WatchersOf(path, WatchKinds.Recursive));
            }
        }

        foreach (ClientConnection watcher in watchers.Distinct())
        {
            Remove(watcher, change.Path, ending);
            watcher.Notify(change);
        }
    }

    private static int CostOf(string path) => Overhead + (sizeof(char) * path.Length);

    private void Renew(ClientConnection watcher, Renewal renewal, Znode? node)
    {
        if (node is not null && !watcher.MayRead(node.Acls))
        {
            // The watch is set whatever the zxid, or CheckWatches would tell when the znode changed.
            Add(watcher, renewal.Path, renewal.Kind);
            (List<Renewal> renewals, long bytes) = _unreadable.TryGetValue(watcher, out var held) ? held : ([], 0);
            renewals.Add(renewal);
            _unreadable[watcher] = (renewals, bytes + CostOf(renewal.Path));
            return;
        }

        EventType missed = (renewal.Kind, node) switch
        {
            (WatchKinds.Data or WatchKinds.Children, null) => EventType.NodeDeleted,
            (WatchKinds.Existence, not null) => EventType.NodeCreated,
            (WatchKinds.Data, not null) when node.Mzxid > renewal.SeenZxid => EventType.NodeDataChanged,
            (WatchKinds.Children, not null) when node.Pzxid > renewal.SeenZxid => EventType.NodeChildrenChanged,
            _ => EventType.None,
        };
        if (missed == EventType.None)
        {
            Add(watcher, renewal.Path, renewal.Kind);
        }
        else
        {
            // Any client may learn that a znode does not exist.
            watcher.Notify(new TreeChange(missed, renewal.Path, node?.Acls ?? Acl.Open));
        }
    }

    private WatchKinds KindsOf(ClientConnection watcher, string path) => _byPath.GetValueOrDefault(path)?.GetValueOrDefault(watcher) ?? WatchKinds.None;

    private IEnumerable<ClientConnection> WatchersOf(string path, WatchKinds anyOf) =>
        _byPath.GetValueOrDefault(path)?.Where(watch => (watch.Value & anyOf) != 0).Select(watch => watch.Key) ?? [];

    private readonly record struct Renewal(string Path, WatchKinds Kind, long SeenZxid);
}
