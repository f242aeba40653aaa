namespace Barnabas.Broker.Fetching;

/// <summary>
/// Orders the sessions of consumers, or those of followers, for eviction. A fetch does not touch this order: a session is filed
/// again when it seems to have been unused for <see cref="FetchSessionCache.EvictionMs"/>. So a search visits each session at
/// most twice in that time, and notices that late if a session has shrunk. Guarded by the cache's lock.
/// </summary>
internal sealed class SessionSlots
{
    private readonly Dictionary<int, Filed> _filed = [];
    private readonly SortedSet<(long UsedMs, int Id)> _byUse = [];

    /// <summary>Only the sessions that are old enough for a larger one to replace them.</summary>
    private readonly SortedSet<(int Size, int Id)> _bySize = [];

    public int Count => _filed.Count;

    /// <summary>How often searches have filed a session again.</summary>
    internal long Visits { get; private set; }

    public void Add(FetchSession session)
    {
        _filed[session.Id] = new Filed(session, session.CreatedMs, Size: -1);
        _byUse.Add((session.CreatedMs, session.Id));
    }

    public void Remove(int id)
    {
        if (_filed.Remove(id, out Filed filed))
        {
            _byUse.Remove((filed.UsedMs, id));
            _bySize.Remove((filed.Size, id));
        }
    }

    /// <summary>Returns the session that has been unused for longest, or else the smallest old one below a size.</summary>
    public FetchSession? FindVictim(int smallerThan, long nowMs)
    {
        while (_byUse.Count > 0 && nowMs - _byUse.Min.UsedMs > FetchSessionCache.EvictionMs)
        {
            Filed oldest = _filed[_byUse.Min.Id];
            if (oldest.Session.LastUsedMs == oldest.UsedMs)
            {
                return oldest.Session;
            }

            FileAsOld(oldest.Session);
        }

        while (_bySize.Count > 0 && _bySize.Min.Size < smallerThan)
        {
            Filed smallest = _filed[_bySize.Min.Id];
            if (smallest.Session.Count <= smallest.Size)
            {
                return smallest.Session;
            }

            FileAsOld(smallest.Session);
        }

        return null;
    }

    private void FileAsOld(FetchSession session)
    {
        Visits++;
        Remove(session.Id);
        var filed = new Filed(session, session.LastUsedMs, session.Count);
        _filed[session.Id] = filed;
        _byUse.Add((filed.UsedMs, session.Id));
        _bySize.Add((filed.Size, session.Id));
    }

    private readonly record struct Filed(FetchSession Session, long UsedMs, int Size);
}
