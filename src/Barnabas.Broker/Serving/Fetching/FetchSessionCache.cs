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
    private readonly SessionSlots _ofConsumers = new();
    private readonly SessionSlots _ofFollowers = new();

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
        List<FetchSession> unused = [];
        lock (_lock)
        {
            long now = NowMs();
            while ((_ofConsumers.FindVictim(smallerThan: 0, now) ?? _ofFollowers.FindVictim(smallerThan: 0, now)) is { } session)
            {
                Take(session.Id);
                unused.Add(session);
            }
        }

        unused.ForEach(static session => session.Close());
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
            SlotsOf(isFromFollower).Add(session);
        }

        evicted?.Close();
        return session;
    }

    private bool TryFindSlot(int newSize, bool isFromFollower, long now, out FetchSession? evicted)
    {
        evicted = null;
        int taken = SlotsOf(isFromFollower).Count;
        if (taken < _slots)
        {
            return true;
        }

        // Followers get further slots only if all of theirs are in use.
        bool mayGrow = isFromFollower && taken < (long)_slots * FollowerSlotsFactor;
        evicted = SlotsOf(isFromFollower).FindVictim(smallerThan: mayGrow ? 0 : newSize, now) is { } victim ? Take(victim.Id) : null;
        return evicted is not null || mayGrow;
    }

    private SessionSlots SlotsOf(bool isFromFollower) => isFromFollower ? _ofFollowers : _ofConsumers;

    private FetchSession? Take(int id)
    {
        if (_sessions.TryRemove(id, out var session))
        {
            SlotsOf(session.IsFromFollower).Remove(id);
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
