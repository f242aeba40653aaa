using Barnabas.Broker.Partitions;
using Barnabas.Memory;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// An incremental fetch session (KIP-227): the partitions a fetcher follows, in the order in which they are served, and the epoch
/// that its next request must carry. Owned by the fetch request that holds <see cref="Gate"/>.
/// </summary>
internal sealed class FetchSession(int id, bool usesTopicIds, bool isFromFollower, long createdMs)
{
    public const int InvalidId = 0;
    public const int InitialEpoch = 0;
    public const int FinalEpoch = -1;

    private const int BytesPerPartition = 320;

    private readonly Dictionary<FetchKey, PartitionWatch> _byKey = [];
    private long _bytes;

    /// <summary>Held while a request of this session reads or changes it.</summary>
    public Lock Gate { get; } = new();

    public int Id { get; } = id;

    public bool UsesTopicIds { get; } = usesTopicIds;

    /// <summary>Whether the session belongs to a follower. Followers and consumers have separate slots in the cache.</summary>
    public bool IsFromFollower { get; } = isFromFollower;

    /// <summary>The principal that opened the session.</summary>
    internal string? Owner { get; init; }

    /// <summary>Null outside a node. It never shrinks, like the tables of the session.</summary>
    internal MemoryLease? Lease { get; init; }

    /// <summary>Knows which partitions the next request has to read.</summary>
    internal FetchWatch Watch { get; init; } = new();

    /// <summary>The terms of the last request.</summary>
    internal FetchTerms Terms { get; set; }

    /// <summary>Whether it has left the cache.</summary>
    internal bool IsClosed { get; private set; }

    public long CreatedMs { get; } = createdMs;

    public long LastUsedMs { get; set; } = createdMs;

    public int Epoch { get; private set; } = NextEpoch(InitialEpoch);

    public int Count => _byKey.Count;

    /// <summary>Partitions in the order in which the next response serves them.</summary>
    public IEnumerable<FetchedPartition> Partitions => _byKey.Values.OrderBy(static watch => watch.Order).Select(static watch => watch.Asked);

    public void Put(FetchedPartition partition)
    {
        if (_byKey.TryGetValue(partition.Key, out var known))
        {
            known.Asked.UpdateFrom(partition);
            known.MakeDue();
            return;
        }

        Watch.Add(partition);
        _byKey.Add(partition.Key, partition.Watch!);
        _bytes += BytesOf(partition.Key);
    }

    public void Forget(FetchKey key)
    {
        if (_byKey.Remove(key, out var known))
        {
            _bytes -= BytesOf(key);
            End(known);
        }
    }

    /// <summary>Moves a partition that has just returned records to the end, so that a size limit does not starve the others.</summary>
    public void MoveToEnd(FetchedPartition partition)
    {
        // The session's next request may have removed the partition while this one was waiting.
        if (_byKey.TryGetValue(partition.Key, out var known))
        {
            Watch.MoveToEnd(known);
        }
    }

    public void Advance() => Epoch = NextEpoch(Epoch);

    /// <summary>Epochs of a live session run from 1 to 2^31-1 and start again at 1.</summary>
    public static int NextEpoch(int epoch) => epoch switch
    {
        < 0 => FinalEpoch,
        int.MaxValue => 1,
        _ => epoch + 1,
    };

    internal static long BytesOf(FetchKey key) => BytesPerPartition + (sizeof(char) * (key.Topic?.Length ?? 0));

    /// <summary>Reserves for the partitions that a request has added, which the request itself has covered so far.</summary>
    internal bool TryKeepPartitions() => Lease is null || _bytes <= Lease.Bytes || Lease.TryResize(_bytes);

    /// <summary>Adopts the terms of a request. If they have changed, no partition can stay quiet.</summary>
    internal void Apply(in FetchTerms terms)
    {
        if (terms != Terms)
        {
            Terms = terms;
            foreach (var partition in _byKey.Values)
            {
                partition.MakeDue();
            }
        }
    }

    /// <summary>Stops watching the partitions, and ends a request that waits for them. Takes the gate itself.</summary>
    internal void Close()
    {
        lock (Gate)
        {
            IsClosed = true;
            foreach (var partition in _byKey.Values)
            {
                End(partition);
            }
        }

        Lease?.Dispose();
        Watch.Close();
    }

    /// <summary>A quiet partition would go on vouching for the follower with every request of the session.</summary>
    private static void End(PartitionWatch partition)
    {
        partition.Close();
        partition.MakeDue();
    }
}
