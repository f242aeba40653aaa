using System.Collections.Immutable;
using Barnabas.Broker.Replication;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The replicas that this broker reports to the controller as if their disk had failed, so that they leave the ISR and other replicas take the lead. Each set
/// has one writer; any thread may read them.
/// </summary>
internal sealed class WithdrawnReplicas
{
    private volatile ImmutableHashSet<TopicPartition> _unwritable = [];
    private volatile ImmutableHashSet<TopicPartition> _stalled = [];
    private volatile ImmutableHashSet<TopicPartition> _damaged = [];
    private volatile ImmutableHashSet<TopicPartition> _tiered = [];
    private ImmutableHashSet<TopicPartition> _noLongerTiered = [];

    /// <summary>
    /// The directory id of a withdrawn replica whose log could not be created. Like LOST it is not online for any controller. But it hides no records, so the replica
    /// may begin with an empty log even if it has become the last one in sync meanwhile. The metadata stores this id, so it must not change.
    /// </summary>
    public static Guid NoLogYet { get; } = new("6e6f2d6c-6f67-4d79-a574-000000000000");

    /// <summary>Replicas on a full disk, or without a log. Written by <see cref="ReplicaHandover"/>.</summary>
    public ImmutableHashSet<TopicPartition> Unwritable
    {
        get => _unwritable;
        set => _unwritable = value;
    }

    /// <summary>Replicas on a disk that hangs. Written by <see cref="ReplicaHandover"/>.</summary>
    public ImmutableHashSet<TopicPartition> Stalled
    {
        get => _stalled;
        set => _stalled = value;
    }

    /// <summary>Replicas that their <see cref="ReplicaRepair"/> withdraws. Written by <see cref="ReplicaHandover"/>.</summary>
    public ImmutableHashSet<TopicPartition> Damaged
    {
        get => _damaged;
        set => _damaged = value;
    }

    /// <summary>
    /// Replicas of tiered topics that have other replicas. They fall behind for good, so they must not be elected even if no other is in sync. Written by
    /// <see cref="PartitionPublisher"/>.
    /// </summary>
    public ImmutableHashSet<TopicPartition> Tiered => _tiered;

    public void AddTiered(TopicPartition id) => _tiered = _tiered.Add(id);

    public void RemoveTiered(TopicPartition id)
    {
        if (_tiered.Contains(id))
        {
            _tiered = _tiered.Remove(id);
            ImmutableInterlocked.Update(ref _noLongerTiered, static (known, id) => known.Add(id), id);
        }
    }

    /// <summary>
    /// The replicas that have left <see cref="Tiered"/> since the last call. However briefly they were in it, the controller may have asked in the meantime,
    /// and then considers them lost until it is told otherwise.
    /// </summary>
    public ImmutableHashSet<TopicPartition> TakeNoLongerTiered() => Interlocked.Exchange(ref _noLongerTiered, []);

    public bool Contains(TopicPartition id) => CannotCopy(id) || _damaged.Contains(id);

    public bool CannotCopy(TopicPartition id) => _unwritable.Contains(id) || _stalled.Contains(id) || _tiered.Contains(id);
}
