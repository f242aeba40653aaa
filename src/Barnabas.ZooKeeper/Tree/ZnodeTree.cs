using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>The znodes by path. It validates nothing, and remembers changes until <see cref="Commit"/> or <see cref="Undo"/>. Not thread-safe.</summary>
internal sealed class ZnodeTree
{
    public const string ConfigPath = "/zookeeper/config";
    public const string QuotaPath = "/zookeeper/quota";

    private readonly Dictionary<string, Znode> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<long, SortedSet<string>> _ephemerals = [];
    private readonly SortedSet<string> _withTtl = new(StringComparer.Ordinal);
    private readonly Stack<(string Path, Znode? Before)> _undo = new();
    private readonly List<TreeChange> _changes = [];

    /// <exception cref="InvalidDataException">A znode has no parent.</exception>
    public ZnodeTree(IEnumerable<KeyValuePair<string, Znode>> nodes)
    {
        foreach ((string path, Znode node) in nodes)
        {
            Store(path, node);
        }

        foreach (IGrouping<string, string> names in _nodes.Keys.Where(path => path != ZnodePath.Root).ToLookup(ZnodePath.Parent, ZnodePath.Name))
        {
            Znode parent = this[names.Key] ?? throw new InvalidDataException($"The znode {names.Key} has children but does not exist.");
            _nodes[names.Key] = parent with { Children = parent.Children.Union(names) };
        }
    }

    /// <summary>The znodes of a new tree, which cannot be deleted.</summary>
    public static IReadOnlyDictionary<string, Znode> BuiltIn { get; } = new Dictionary<string, Znode>
    {
        [ZnodePath.Root] = new([], Acl.Open, 0, 0),
        ["/zookeeper"] = new([], Acl.Open, 0, 0),
        [QuotaPath] = new([], Acl.Open, 0, 0),
        [ConfigPath] = new([], Acl.WorldReadable, 0, 0) { Aversion = -1 },
    };

    /// <summary>The latest transaction. Changes are stamped with it.</summary>
    public long Zxid { get; set; }

    public IReadOnlyDictionary<string, Znode> Nodes => _nodes;

    /// <summary>The paths of the ephemeral znodes, by session.</summary>
    public IReadOnlyDictionary<long, SortedSet<string>> Ephemerals => _ephemerals;

    /// <summary>The total length of all paths and data.</summary>
    public long Size { get; private set; }

    public Znode? this[string path] => _nodes.GetValueOrDefault(path);

    public string[] EphemeralsOf(long session) => [.. _ephemerals.GetValueOrDefault(session) ?? []];

    public IEnumerable<string> Unused(long now) => _withTtl.Where(path => _nodes[path].IsUnused(now));

    /// <summary>A path and all paths below it, parents first; nothing if there is no such znode.</summary>
    public List<string> Subtree(string path)
    {
        List<string> paths = _nodes.ContainsKey(path) ? [path] : [];
        for (int next = 0; next < paths.Count; next++)
        {
            string parent = paths[next];
            paths.AddRange(_nodes[parent].Children.Select(name => ZnodePath.Join(parent, name)));
        }

        return paths;
    }

    public Stat Add(string path, Znode node)
    {
        Znode parent = _nodes[ZnodePath.Parent(path)];
        Change(EventType.NodeCreated, path, node);
        ChangeParent(path, parent with { Children = parent.Children.Add(ZnodePath.Name(path)), Creations = parent.Creations + 1 });
        return node.Stat;
    }

    public void Remove(string path)
    {
        Znode parent = _nodes[ZnodePath.Parent(path)];
        Change(EventType.NodeDeleted, path, null);
        ChangeParent(path, parent with { Children = parent.Children.Remove(ZnodePath.Name(path)) });
    }

    public Stat SetData(string path, byte[]? data, int version, long time)
    {
        Znode node = _nodes[path] with { Data = data, Version = version, Mzxid = Zxid, Mtime = time };
        Change(EventType.NodeDataChanged, path, node);
        return node.Stat;
    }

    /// <summary>Replaces a znode permanently, and fires no watch.</summary>
    public Stat Replace(string path, Znode node)
    {
        Store(path, node);
        return node.Stat;
    }

    public TreeChange[] Commit()
    {
        TreeChange[] changes = [.. _changes];
        _changes.Clear();
        _undo.Clear();
        return changes;
    }

    public void Undo()
    {
        _changes.Clear();
        while (_undo.TryPop(out (string Path, Znode? Before) step))
        {
            Store(step.Path, step.Before);
        }
    }

    private void ChangeParent(string child, Znode parent) => Change(EventType.NodeChildrenChanged, ZnodePath.Parent(child), parent with { Pzxid = Zxid });

    private void Change(EventType type, string path, Znode? node)
    {
        _changes.Add(new(type, path, (node ?? _nodes[path]).Acls));
        _undo.Push((path, this[path]));
        Store(path, node);
    }

    private void Store(string path, Znode? node)
    {
        if (_nodes.Remove(path, out Znode? before))
        {
            Size -= path.Length + (before.Data?.Length ?? 0);
            _withTtl.Remove(path);
            if (_ephemerals.TryGetValue(before.Owner, out SortedSet<string>? owned) && owned.Remove(path) && owned.Count == 0)
            {
                _ephemerals.Remove(before.Owner);
            }
        }

        if (node is null)
        {
            return;
        }

        _nodes[path] = node;
        Size += path.Length + (node.Data?.Length ?? 0);
        if (node.Owner != 0)
        {
            _ephemerals.TryAdd(node.Owner, new(StringComparer.Ordinal));
            _ephemerals[node.Owner].Add(path);
        }
        else if (node.TtlMs != 0)
        {
            _withTtl.Add(path);
        }
    }
}
