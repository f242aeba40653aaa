using System.Collections.Concurrent;
using Barnabas.Broker.Fetching;

namespace Barnabas.Broker.Replication;

/// <summary>
/// The long polls of followers, by broker. A follower cannot ask for a partition that it has just been given while an earlier request waits for records, so whoever
/// waits for that follower ends the request. Thread-safe.
/// </summary>
internal sealed class FollowerPolls
{
    private readonly ConcurrentDictionary<(int BrokerId, FetchWait Poll), bool> _polls = new();
    private long _fetches;

    /// <summary>How many requests all followers together have sent.</summary>
    public long Fetches => Volatile.Read(ref _fetches);

    public void CountFetch() => Interlocked.Increment(ref _fetches);

    public void Add(int brokerId, FetchWait poll) => _polls.TryAdd((brokerId, poll), true);

    public void Remove(int brokerId, FetchWait poll) => _polls.TryRemove((brokerId, poll), out _);

    /// <summary>Answers a follower's requests now, with whatever there is.</summary>
    public void Hurry(int brokerId)
    {
        foreach (var ((follower, poll), _) in _polls)
        {
            if (follower == brokerId)
            {
                poll.Expire();
            }
        }
    }
}
