namespace Barnabas.Metadata.Znodes;

/// <summary>A copy of a cluster's znodes, which remembers what has changed. Owned by one loop.</summary>
internal sealed class KnownZnodes
{
    private readonly Dictionary<string, KnownZnode> _nodes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SortedSet<string>> _children = new(StringComparer.Ordinal);
    private SortedSet<string> _changed = new(StringComparer.Ordinal);

    public IEnumerable<string> Paths => _nodes.Keys;

    /// <summary>The zxid of the latest change.</summary>
    public long Zxid { get; private set; }

    public KnownZnode? this[string path] => _nodes.GetValueOrDefault(path);

    /// <summary>The names of a znode's children, sorted.</summary>
    public IReadOnlyCollection<string> Children(string path) => _children.GetValueOrDefault(path) ?? (IReadOnlyCollection<string>)[];

    /// <summary>The paths of a znode and of its descendants, children before their parents. Empty if it does not exist.</summary>
    public IEnumerable<string> Subtree(string path) =>
        _nodes.ContainsKey(path) ? Children(path).SelectMany(name => Subtree(KafkaPaths.Join(path, name))).Append(path) : [];

    public void Set(string path, KnownZnode node)
    {
        if (this[path] is { } old && (old.Created, old.Version) == (node.Created, node.Version))
        {
            return;
        }

        _nodes[path] = node;
        _changed.Add(path);
        Zxid = Math.Max(Zxid, node.Modified);
        if (KafkaPaths.ParentOf(path) is { } parent)
        {
            if (!_children.TryGetValue(parent, out var siblings))
            {
                _children[parent] = siblings = new(StringComparer.Ordinal);
            }

            siblings.Add(KafkaPaths.NameOf(path));
        }
    }

    /// <summary>Removes a znode and its descendants.</summary>
    public void Remove(string path)
    {
        foreach (string gone in Subtree(path).ToArray())
        {
            _nodes.Remove(gone);
            _children.Remove(gone);
            _changed.Add(gone);
        }

        _children.GetValueOrDefault(KafkaPaths.ParentOf(path) ?? "")?.Remove(KafkaPaths.NameOf(path));
    }

    /// <summary>Returns the paths that were set or removed since the last call, sorted.</summary>
    public IReadOnlyCollection<string> TakeChanged()
    {
        (var changed, _changed) = (_changed, new(StringComparer.Ordinal));
        return changed;
    }
}
