using System.Collections.Concurrent;
using Barnabas.Broker.Fetching;

namespace Barnabas.Broker.Replication;

/// <summary>
/// The long polls of followers, by broker. A follower cannot fetch a newly assigned partition while an earlier request waits for records, so anything that
/// waits for that follower completes the request early. Thread-safe.
/// </summary>
/// <param name="activeEpochOf">See <see cref="Partitions.ReplicationContext.ActiveEpochOf"/>.</param>
internal sealed class FollowerPolls(Func<int, long?> activeEpochOf)
{
    private readonly ConcurrentDictionary<(int BrokerId, FetchWait Poll), bool> _polls = new();
    private long _fetches;

    /// <summary>The total number of requests from all followers.</summary>
    public long Fetches => Volatile.Read(ref _fetches);

    public long? ActiveEpochOf(int brokerId) => activeEpochOf(brokerId);

    public void CountFetch() => Interlocked.Increment(ref _fetches);

    public void Add(int brokerId, FetchWait poll) => _polls.TryAdd((brokerId, poll), true);

    public void Remove(int brokerId, FetchWait poll) => _polls.TryRemove((brokerId, poll), out _);

    /// <summary>Completes a follower's pending requests now, with whatever records are available.</summary>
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
