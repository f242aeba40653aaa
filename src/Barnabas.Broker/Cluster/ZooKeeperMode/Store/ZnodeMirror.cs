using Barnabas.Metadata.Znodes;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.ZooKeeperMode.Store;

/// <summary>
/// Keeps a copy of the znodes that concern Kafka, by watching each and reading it again when it has changed. ZooKeeper sends a watch event before it returns
/// any newer data, so when nothing is left to read, the copy is a consistent snapshot of the tree. Owned by one loop; <see cref="Invalidate"/> is thread-safe.
/// </summary>
internal sealed class ZnodeMirror
{
    private const int ZnodesInFlight = 1000;

    private readonly SortedSet<string> _stale = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _refusals = new(StringComparer.Ordinal);
    private bool _mustSync;

    public KnownZnodes Znodes { get; } = new();

    /// <summary>The znodes that ZooKeeper's ACLs do not let this node read.</summary>
    public IEnumerable<string> Refusals => _refusals.Values;

    public void Invalidate(params IEnumerable<string> paths)
    {
        lock (_stale)
        {
            _stale.UnionWith(paths);
        }
    }

    /// <exception cref="ZooKeeperException">The copy is incomplete. The next call continues it.</exception>
    public async Task RefreshAsync(ZooKeeperSession session, bool syncs)
    {
        if (session.Open())
        {
            // A new session may be with a server that is behind the last one.
            _mustSync = true;
            Invalidate(Znodes.Paths);
        }

        if (syncs || _mustSync)
        {
            await session.RequireAsync(Operation.Sync()).ConfigureAwait(false);
            _mustSync = false;
        }

        // A read that fails leaves no watch.
        Invalidate(Znodes[KafkaPaths.Root] is null ? [KafkaPaths.Root] : _refusals.Keys);
        while (TakeStale() is { Length: > 0 } paths)
        {
            Operation[] reads = [.. paths.SelectMany(ReadsOf)];
            Reply[] replies = await Task.WhenAll(reads.Select(session.SendAsync)).ConfigureAwait(false);
            if (Array.FindIndex(replies, static reply => reply.Error is not (KeeperError.Ok or KeeperError.NoNode or KeeperError.NoAuth)) is >= 0 and var failed)
            {
                Invalidate(paths);
                throw session.FailureOf(reads[failed], replies[failed]);
            }

            foreach (var (read, reply) in reads.Zip(replies))
            {
                if (reply.Error == KeeperError.NoAuth)
                {
                    _refusals[read.Path] = session.FailureOf(read, reply).Message;
                }
                else
                {
                    _refusals.Remove(read.Path);
                    Apply(read, reply);
                }
            }
        }
    }

    private static IEnumerable<Operation> ReadsOf(string path)
    {
        var (data, children) = KafkaPaths.InterestIn(path);
        if (data)
        {
            yield return Operation.GetData(path, watch: true);
        }

        if (children)
        {
            yield return Operation.GetChildren(path, watch: true);
        }
    }

    private string[] TakeStale()
    {
        lock (_stale)
        {
            string[] taken = [.. _stale.Take(ZnodesInFlight)];
            _stale.ExceptWith(taken);
            return taken;
        }
    }

    private void Apply(Operation read, Reply reply)
    {
        string path = read.Path;

        // If the parent is new too, its list of children will lead to this znode again.
        if (!reply.IsOk || (KafkaPaths.ParentOf(path) is { } parent && Znodes[parent] is null))
        {
            Znodes.Remove(path);
            return;
        }

        if (read.Code == OpCode.GetData || !KafkaPaths.InterestIn(path).Data)
        {
            Znodes.Set(path, new(reply.Data ?? [], reply.Stat.Version, reply.Stat.Czxid, reply.Stat.Mzxid, reply.Stat.EphemeralOwner));
        }

        // A deleted child is reported by its own watch.
        Invalidate(reply.Children.Except(Znodes.Children(path)).Select(name => KafkaPaths.Join(path, name)));
    }
}
