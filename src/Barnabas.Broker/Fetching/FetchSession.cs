using System.ComponentModel;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// An incremental fetch session (KIP-227): the partitions a fetcher follows, in the order in which they are served, and the epoch
/// that its next request must carry. Owned by the fetch request that holds <see cref="Gate"/>.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FetchSession(int id, bool usesTopicIds, bool isFromFollower, long createdMs)
{
    public const int InvalidId = 0;
    public const int InitialEpoch = 0;
    public const int FinalEpoch = -1;

    private readonly Dictionary<FetchKey, LinkedListNode<FetchedPartition>> _byKey = [];
    private readonly LinkedList<FetchedPartition> _served = [];

    /// <summary>Held while a request of this session reads or changes it.</summary>
    public Lock Gate { get; } = new();

    public int Id { get; } = id;

    public bool UsesTopicIds { get; } = usesTopicIds;

    /// <summary>Whether the session belongs to a follower. When the cache is full, consumers do not take the slots of followers.</summary>
    public bool IsFromFollower { get; } = isFromFollower;

    /// <summary>The principal that opened the session.</summary>
    internal string? Owner { get; init; }

    public long CreatedMs { get; } = createdMs;

    public long LastUsedMs { get; set; } = createdMs;

    public int Epoch { get; private set; } = NextEpoch(InitialEpoch);

    public int Count => _byKey.Count;

    /// <summary>Partitions in the order in which the next response serves them.</summary>
    public IEnumerable<FetchedPartition> Partitions => _served;

    public void Put(FetchedPartition partition)
    {
        if (_byKey.TryGetValue(partition.Key, out var known))
        {
            known.Value.UpdateFrom(partition);
            return;
        }

        _byKey.Add(partition.Key, _served.AddLast(partition));
    }

    public void Forget(FetchKey key)
    {
        if (_byKey.Remove(key, out var node))
        {
            _served.Remove(node);
        }
    }

    /// <summary>Moves a partition that has just returned records to the end, so that a size limit does not starve the others.</summary>
    public void MoveToEnd(FetchedPartition partition)
    {
        // The session's next request may have removed the partition while this one was waiting.
        if (_byKey.TryGetValue(partition.Key, out var node))
        {
            _served.Remove(node);
            _served.AddLast(node);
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
}
