using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Replication;

/// <summary>
/// The long polls of followers, by broker. A follower cannot fetch a newly assigned partition while an earlier request waits for records, so anything that
/// waits for that follower completes the request early. Thread-safe.
/// </summary>
/// <param name="activeEpochOf">See <see cref="Partitions.ReplicationContext.ActiveEpochOf"/>.</param>
internal sealed class FollowerPolls(Func<int, long?> activeEpochOf)
{
    private readonly Lock _gate = new();

    /// <summary>A list, because there are few, and a simulation needs the same order in every run.</summary>
    private readonly List<(int BrokerId, FetchWait Poll)> _polls = [];

    private long _fetches;

    /// <summary>The total number of requests from all followers.</summary>
    public long Fetches => Volatile.Read(ref _fetches);

    /// <summary>Null if nobody judges the followers.</summary>
    public FollowerLinks? Links { get; init; }

    public long? ActiveEpochOf(int brokerId) => activeEpochOf(brokerId);

    /// <summary>Counts a follower's request, and passes on why that follower is late.</summary>
    public void OnFetch(int brokerId, FlushDelay? delay)
    {
        Interlocked.Increment(ref _fetches);
        OnFlushDelay(brokerId, delay);
    }

    public void OnFlushDelay(int brokerId, FlushDelay? delay)
    {
        if (delay is { } reported)
        {
            Links?.OnFlushDelay(brokerId, reported);
        }
    }

    public void Add(int brokerId, FetchWait poll)
    {
        lock (_gate)
        {
            _polls.Add((brokerId, poll));
        }
    }

    public void Remove(int brokerId, FetchWait poll)
    {
        lock (_gate)
        {
            _polls.Remove((brokerId, poll));
        }
    }

    /// <summary>Completes a follower's pending requests now, with whatever records are available.</summary>
    public void Hurry(int brokerId) => Expire(entry => entry.BrokerId == brokerId);

    /// <summary>The same for all followers.</summary>
    public void HurryAll() => Expire(static _ => true);

    private void Expire(Predicate<(int BrokerId, FetchWait Poll)> match)
    {
        List<(int BrokerId, FetchWait Poll)> pending;
        lock (_gate)
        {
            pending = _polls.FindAll(match);
        }

        pending.ForEach(static entry => entry.Poll.Expire());
    }
}
