using System.Collections.Concurrent;
using Barnabas.Broker.Partitions;
using Barnabas.Memory;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// The fetch sessions of a broker. Consumers have <c>max.incremental.fetch.session.cache.slots</c>, and followers have slots of
/// their own. When those are taken, a new session replaces one of its kind that has not been used for two minutes, or else a
/// smaller, older one. Otherwise the fetcher gets no session and continues with full requests (KIP-227). Thread-safe; finding a
/// session takes no lock.
/// </summary>
internal sealed class FetchSessionCache
{
    /// <summary>How long an unused session keeps its slot, and how old a session must be before a larger one can replace it, in milliseconds.</summary>
    public const long EvictionMs = 120_000;

    /// <summary>A follower has fetchers for each of its log directories, so followers may need more slots than in Apache Kafka.</summary>
    internal const int FollowerSlotsFactor = 10;

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<int, FetchSession> _sessions = new(concurrencyLevel: 1, capacity: 31);
    private readonly int _slots;
    private readonly MemoryBudget _memory;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private int _ofFollowers;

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
            removed = Take(id);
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
        FetchSession? evicted;
        lock (_lock)
        {
            long now = NowMs();
            if (!TryFindSlot(partitions.Count, isFromFollower, now, out evicted))
            {
                return null;
            }

            session = new FetchSession(NewId(), usesTopicIds, isFromFollower, now) { Owner = owner, Watch = watch, Terms = terms, Lease = lease };
            foreach (var partition in partitions)
            {
                session.Put(partition);
            }

            _sessions[session.Id] = session;
            _ofFollowers += isFromFollower ? 1 : 0;
        }

        evicted?.Close();
        return session;
    }

    private bool TryFindSlot(int newSize, bool isFromFollower, long now, out FetchSession? evicted)
    {
        evicted = null;
        int taken = isFromFollower ? _ofFollowers : _sessions.Count - _ofFollowers;
        if (taken < _slots)
        {
            return true;
        }

        // Followers get further slots only if all of theirs are in use.
        bool mayGrow = isFromFollower && taken < (long)_slots * FollowerSlotsFactor;
        evicted = FindVictim(isFromFollower, smallerThan: mayGrow ? 0 : newSize, now) is { } victim ? Take(victim.Id) : null;
        return evicted is not null || mayGrow;
    }

    private FetchSession? FindVictim(bool isFromFollower, int smallerThan, long now)
    {
        FetchSession? stalest = null;
        FetchSession? smallest = null;
        foreach (var (_, session) in _sessions)
        {
            if (session.IsFromFollower != isFromFollower)
            {
                continue;
            }

            if (stalest is null || session.LastUsedMs < stalest.LastUsedMs)
            {
                stalest = session;
            }

            if (now - session.CreatedMs > EvictionMs && session.Count < (smallest?.Count ?? smallerThan))
            {
                smallest = session;
            }
        }

        return now - stalest?.LastUsedMs > EvictionMs ? stalest : smallest;
    }

    private FetchSession? Take(int id)
    {
        if (_sessions.TryRemove(id, out var session) && session.IsFromFollower)
        {
            _ofFollowers--;
        }

        return session;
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
