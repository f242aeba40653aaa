using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Sessions;

/// <summary>The watches of a session, by their path on the server. A server forgets them with the connection. Owned by the client's loop.</summary>
internal sealed class ClientWatches
{
    /// <summary>Keeps a request far below the server's jute.maxbuffer.</summary>
    private const int CharactersPerRequest = 32 * 1024;

    private static readonly (WatchKinds Kinds, EventType Event)[] Removals =
    [
        (WatchKinds.Children, EventType.ChildWatchRemoved),
        (WatchKinds.Data | WatchKinds.Existence, EventType.DataWatchRemoved),
        (WatchKinds.Persistent | WatchKinds.Recursive, EventType.PersistentWatchRemoved),
    ];

    private readonly SortedDictionary<string, WatchKinds> _watches = new(StringComparer.Ordinal);
    private bool _hasUsedPersistent;

    /// <summary>Applies an operation's effect on the watches, and returns the events for those that it removed.</summary>
    public IEnumerable<EventType> OnReply(Operation operation, KeeperError outcome)
    {
        if (WatchRules.SetBy(operation, outcome) is not WatchKinds.None and var kinds)
        {
            _watches[operation.Path] = _watches.GetValueOrDefault(operation.Path) | kinds;
            _hasUsedPersistent |= kinds >= WatchKinds.Persistent;
        }

        if (operation.Code != OpCode.RemoveWatches || outcome != KeeperError.Ok)
        {
            return [];
        }

        WatchKinds removed = Remove(operation.Path, operation.Kinds);
        return Removals.Where(removal => (removal.Kinds & removed) != 0).Select(removal => removal.Event);
    }

    /// <summary>Returns whether the event is new. After a reconnect, a server reports a deletion once for each kind of watch.</summary>
    public bool OnEvent(WatchedEvent fired) => Remove(fired.Path, WatchRules.EndedBy(fired.Type)) != WatchKinds.None || _hasUsedPersistent;

    /// <summary>The requests that set all watches again.</summary>
    public IEnumerable<Operation> Renewals(long seenZxid)
    {
        long characters = 0;
        return _watches.GroupBy(watch => (characters += watch.Key.Length + sizeof(int)) / CharactersPerRequest).Select(watches =>
            // Servers before 3.6 know only the first form.
            new Operation(watches.Any(watch => watch.Value >= WatchKinds.Persistent) ? OpCode.SetWatches2 : OpCode.SetWatches)
            {
                SeenZxid = seenZxid,
                Watches = [.. watches.Select(watch => (watch.Key, watch.Value))],
            });
    }

    private WatchKinds Remove(string path, WatchKinds kinds)
    {
        if (_watches.Remove(path, out WatchKinds before) && (before & ~kinds) != 0)
        {
            _watches[path] = before & ~kinds;
        }

        return before & kinds;
    }
}
