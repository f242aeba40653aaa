using System.Collections.Concurrent;
using System.ComponentModel;
using Barnabas.Broker.Partitions;
using Barnabas.Memory;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// The fetch sessions of a broker, at most <c>max.incremental.fetch.session.cache.slots</c>. When the cache is full, a new session replaces one that has not been
/// used for two minutes, or else a smaller, older one; sessions of followers take precedence over those of consumers. Otherwise the fetcher gets no session and
/// continues with full requests (KIP-227). Thread-safe; finding a session takes no lock.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class FetchSessionCache
{
    /// <summary>How long an unused session keeps its slot, and how old a session must be before a larger one can replace it, in milliseconds.</summary>
    public const long EvictionMs = 120_000;

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<int, FetchSession> _sessions = new(concurrencyLevel: 1, capacity: 31);
    private readonly int _slots;
    private readonly MemoryBudget _memory;
    private readonly TimeProvider _time;
    private readonly Random _random;

    internal FetchSessionCache(int slots, MemoryBudget memory, TimeProvider time, Random random)
    {
        _slots = slots;
        _memory = memory;
        _time = time;
        _random = random;
    }

    public int Count => _sessions.Count;

    public FetchSession? Find(int id)
    {
        if (!_sessions.TryGetValue(id, out var session))
        {
            return null;
        }

        session.LastUsedMs = NowMs();
        return session;
    }

    public void Remove(int id)
    {
        FetchSession? removed;
        lock (_lock)
        {
            _sessions.TryRemove(id, out removed);
        }

        removed?.Close();
    }

    /// <summary>Creates a session with these partitions, or returns null if there is no free slot.</summary>
    public FetchSession? TryCreate(IReadOnlyCollection<FetchedPartition> partitions, bool usesTopicIds, bool isFromFollower) =>
        TryCreate(partitions, usesTopicIds, isFromFollower, owner: null, new(), default, lease: null);

    /// <summary>Also returns null if the memory budget has no room.</summary>
    internal FetchSession? TryCreate(FetchSessionRequest request, FetchWatch watch, FetchTerms terms)
    {
        long bytes = request.Partitions.Sum(static partition => FetchSession.BytesOf(partition.Key));
        MemoryLease lease = _memory.Open(request.MemoryOwner, MemoryUse.FetchSessions);
        if (!lease.TryGrow(bytes))
        {
            RemoveUnused();
            return null;
        }

        var session = TryCreate(request.Partitions, request.UsesTopicIds, request.IsFromFollower, request.Principal, watch, terms, lease);
        if (session is null)
        {
            lease?.Dispose();
        }

        return session;
    }

    /// <summary>Makes room for the fetcher's next attempt.</summary>
    private void RemoveUnused()
    {
        List<FetchSession> unused;
        lock (_lock)
        {
            long now = NowMs();
            unused = [.. _sessions.Values.Where(session => now - session.LastUsedMs > EvictionMs)];
        }

        unused.ForEach(session => Remove(session.Id));
    }

    private FetchSession? TryCreate(
        IReadOnlyCollection<FetchedPartition> partitions,
        bool usesTopicIds,
        bool isFromFollower,
        string? owner,
        FetchWatch watch,
        FetchTerms terms,
        MemoryLease? lease)
    {
        FetchSession session;
        FetchSession? evicted = null;
        lock (_lock)
        {
            long now = NowMs();
            if (_sessions.Count >= _slots && !TryEvict(partitions.Count, isFromFollower, now, out evicted))
            {
                return null;
            }

            session = new FetchSession(NewId(), usesTopicIds, isFromFollower, now) { Owner = owner, Watch = watch, Terms = terms, Lease = lease };
            foreach (var partition in partitions)
            {
                session.Put(partition);
            }

            _sessions[session.Id] = session;
        }

        evicted?.Close();
        return session;
    }

    private bool TryEvict(int newSize, bool newIsFromFollower, long now, out FetchSession? victim)
    {
        FetchSession? stalest = null;
        FetchSession? least = null;
        foreach (var (_, session) in _sessions)
        {
            if (stalest is null || session.LastUsedMs < stalest.LastUsedMs)
            {
                stalest = session;
            }

            bool replaceable = now - session.CreatedMs > EvictionMs && (newIsFromFollower || !session.IsFromFollower);
            if (replaceable && (least is null || (session.IsFromFollower, session.Count).CompareTo((least.IsFromFollower, least.Count)) < 0))
            {
                least = session;
            }
        }

        victim = stalest is not null && now - stalest.LastUsedMs > EvictionMs ? stalest
            : least is not null && ((newIsFromFollower && !least.IsFromFollower) || least.Count < newSize) ? least
            : null;
        return victim is not null && _sessions.TryRemove(victim.Id, out _);
    }

    private int NewId()
    {
        int id;
        do
        {
            id = _random.Next(1, int.MaxValue);
        }
        while (_sessions.ContainsKey(id));
        return id;
    }

    private long NowMs() => _time.MonotonicMs;
}
