using System.Collections.Frozen;
using Barnabas.Broker.Quotas;
using Barnabas.Network.Brokers;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Limits how fast the replicas of some partitions are copied (KIP-73). Callers check it before they copy, and skip the partitions that are throttled.
/// Thread-safe.
/// </summary>
internal sealed class ReplicationThrottle(SampledRate rate, TimeProvider time)
{
    private readonly Lock _gate = new();
    private volatile FrozenDictionary<string, FrozenSet<int>?> _topics = FrozenDictionary<string, FrozenSet<int>?>.Empty;
    private long _limit = long.MaxValue;

    /// <summary>Bytes per second.</summary>
    public long Limit
    {
        get => Volatile.Read(ref _limit);
        set => Volatile.Write(ref _limit, value);
    }

    /// <summary>The throttled partitions by topic; null means all partitions of the topic.</summary>
    public FrozenDictionary<string, FrozenSet<int>?> Topics
    {
        get => _topics;
        set => _topics = value;
    }

    /// <summary>Whether a partition is throttled.</summary>
    public bool Covers(TopicPartition id) =>
        Limit < long.MaxValue && _topics.TryGetValue(id.Topic, out var partitions) && partitions?.Contains(id.Partition) != false;

    public void Record(long bytes)
    {
        lock (_gate)
        {
            rate.Record(bytes, time.MonotonicMs);
        }
    }

    /// <summary>Returns how long copying has to pause, in milliseconds; 0 if it may continue.</summary>
    public long DelayMs()
    {
        long limit = Limit;
        if (limit == long.MaxValue)
        {
            return 0;
        }

        lock (_gate)
        {
            return rate.WaitMs(limit, time.MonotonicMs);
        }
    }
}
