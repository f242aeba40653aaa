using Barnabas.Metadata.Znodes;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.ZooKeeperMode.Store;

/// <summary>Turns changes into operations that fail unless each znode is still as it was read. Used once.</summary>
internal sealed class ZnodeOperations(KnownZnodes known, ZooKeeperSession session)
{
    /// <summary>ZooKeeper drops the connection for a request of 1 MiB (<c>jute.maxbuffer</c>).</summary>
    private const int MaxZnodeBytes = 1_000_000, TransactionBytes = 500_000;

    /// <summary>An allowance for the header, the ACLs and the chroot.</summary>
    private const int BytesPerOperation = 200;

    /// <summary>The versions after the operations so far; null for a deleted znode.</summary>
    private readonly Dictionary<string, int?> _versions = new(StringComparer.Ordinal);
    private readonly List<List<Operation>> _transactions = [];
    private int _bytes;

    /// <summary>Packs the operations into as few transactions as possible. A change and its notification are in the same one.</summary>
    /// <exception cref="ZooKeeperException">A znode would be too large.</exception>
    public List<List<Operation>> Plan(IEnumerable<ZnodeChange> changes)
    {
        foreach (ZnodeChange change in changes)
        {
            if (change.Notification is { } announced)
            {
                CreateParentOf(announced.Prefix);
            }

            if ((change.Data is { } data ? Set(change.Path, data, change.Version) : Delete(change.Path)) && change.Notification is { } notification)
            {
                Operation creation = session.Create(notification.Prefix, notification.Data, CreateMode.PersistentSequential);
                _transactions[^1].Add(creation);
                _bytes += SizeOf(creation);
            }
        }

        return _transactions;
    }

    private static int SizeOf(Operation operation) => BytesPerOperation + operation.Path.Length + (operation.Data?.Length ?? 0);

    private int? VersionOf(string path) => _versions.TryGetValue(path, out int? version) ? version : known[path]?.Version;

    private bool Set(string path, byte[] data, int leastVersion)
    {
        if (data.Length > MaxZnodeBytes)
        {
            throw new ZooKeeperException(KeeperError.BadArguments, $"{path} would have {data.Length} bytes, but a znode can have {MaxZnodeBytes}. Use fewer partitions, settings or ACLs.");
        }

        if (!_versions.ContainsKey(path) && known[path] is { } node && node.Version >= leastVersion && node.Data.SequenceEqual(data))
        {
            return false;
        }

        CreateParentOf(path);
        do
        {
            Add(VersionOf(path) is { } version ? Operation.SetData(path, data, version) : session.Create(path, data), (VersionOf(path) ?? -1) + 1);
        }
        while (VersionOf(path) < leastVersion);
        return true;
    }

    private bool Delete(string path)
    {
        string[] subtree = [.. known.Subtree(path).Where(below => VersionOf(below) is not null)];
        foreach (string below in subtree)
        {
            Add(Operation.Delete(below, VersionOf(below)!.Value), null);
        }

        return subtree.Length > 0;
    }

    private void CreateParentOf(string path)
    {
        if (KafkaPaths.ParentOf(path) is { } parent && VersionOf(parent) is null)
        {
            CreateParentOf(parent);
            Add(session.Create(parent), 0);
        }
    }

    private void Add(Operation operation, int? version)
    {
        if (_transactions.Count == 0 || _bytes + SizeOf(operation) > TransactionBytes)
        {
            _transactions.Add([]);
            _bytes = 0;
        }

        _transactions[^1].Add(operation);
        _bytes += SizeOf(operation);
        _versions[operation.Path] = version;
    }
}
