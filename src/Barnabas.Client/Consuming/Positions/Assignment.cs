using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// The partitions that a consumer reads. Changed by the application's thread during its calls, and by the consumer's loop. Thread-safe only while the caller
/// holds <see cref="Gate"/>.
/// </summary>
internal sealed class Assignment
{
    private readonly OrderedDictionary<TopicPartition, PartitionState> _partitions = [];
    private readonly List<PartitionState> _active = [];
    private ClusterView? _view;
    private int _lastVersion;
    private long _lastTurn;

    public Lock Gate { get; } = new();

    public IEnumerable<PartitionState> All => _partitions.Values;

    /// <summary>
    /// The partitions that may need a request. The others are paused, or have been read to their end and wait in a fetch session. The consumer's loop visits only
    /// these, so its cost does not grow with the number of quiet partitions.
    /// </summary>
    public IReadOnlyList<PartitionState> Active => _active;

    /// <summary>Increases with each <see cref="Replace"/>.</summary>
    public int Generation { get; private set; }

    public IReadOnlyCollection<TopicPartition> Partitions => _partitions.Keys;

    /// <summary>The partitions in which the group is not known to have an offset.</summary>
    public HashSet<PartitionState> Uncommitted { get; } = [];

    /// <summary>Whether the application gets no records of the <see cref="Uncommitted"/> partitions. Set by the application's thread.</summary>
    public bool WaitsForFirstCommits { get; set; }

    public bool AwaitsFirstCommit(PartitionState state) => WaitsForFirstCommits && Uncommitted.Contains(state);

    public PartitionState? Find(TopicPartition partition) => _partitions.GetValueOrDefault(partition);

    /// <exception cref="InvalidOperationException">The partition is not assigned to this consumer.</exception>
    public PartitionState Get(TopicPartition partition) =>
        Find(partition) ?? throw new InvalidOperationException($"Partition {partition} is not assigned to this consumer.");

    /// <summary>
    /// For each partition, the offset after the last record returned to the application: what an explicit commit covers. Takes the lock itself.
    /// </summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> Positions() => Offsets(static state => state.Position);

    /// <summary>
    /// Like <see cref="Positions"/>, without those in topics that have been deleted. Takes the lock itself.
    /// </summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> PositionsIn(ClusterView view)
    {
        Dictionary<TopicPartition, OffsetAndMetadata> positions = [];
        lock (Gate)
        {
            foreach (PartitionState state in All)
            {
                TopicView? topic = view.FindTopic(state.Partition.Topic);
                Guid current = topic?.Id ?? Guid.Empty;
                if (state.HasPosition && !state.PrecedesTopic(current) && topic?.Error != ErrorCode.UnknownTopicOrPartition)
                {
                    positions[state.Partition] = new(state.Position.Offset, "", state.Position.LeaderEpoch) { TopicId = state.TopicIdOr(current) };
                }
            }
        }

        return positions;
    }

    /// <summary>
    /// For each partition, the offset after the last record that the application has finished with: what an automatic commit covers. Takes the lock itself.
    /// </summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> DonePositions() => Offsets(static state => state.Done);

    /// <summary>
    /// Copies the application's offsets, with the ids of the topics that they were read from. Those of unassigned partitions
    /// get none, because they may come from another cluster. Takes the lock itself.
    /// </summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> WithTopicIds(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        lock (Gate)
        {
            return offsets.ToDictionary(static pair => pair.Key, pair => Find(pair.Key) switch
            {
                null => pair.Value with { TopicId = Guid.Empty },
                var state when pair.Value.TopicId == Guid.Empty => pair.Value with { TopicId = TopicIdOf(state) },
                _ => pair.Value,
            });
        }
    }

    /// <summary>Replaces the assignment. Partitions that were assigned before keep their position.</summary>
    public void Replace(IReadOnlyCollection<TopicPartition> partitions)
    {
        var wanted = partitions.ToHashSet();
        foreach (TopicPartition gone in _partitions.Keys.Where(partition => !wanted.Contains(partition)).ToArray())
        {
            _partitions.Remove(gone, out PartitionState? state);
            state!.Retire();
            Uncommitted.Remove(state);
        }

        Generation++;
        _active.RemoveAll(state => !wanted.Contains(state.Partition));

        foreach (TopicPartition partition in partitions)
        {
            if (!_partitions.ContainsKey(partition))
            {
                var state = new PartitionState(partition, this);
                _partitions.Add(partition, state);
                Uncommitted.Add(state);
                MoveToEnd(state);
                Activate(state);
            }
        }
    }

    /// <summary>Moves a partition to the end of the order of a fetch, so that every partition gets its turn.</summary>
    public void MoveToEnd(PartitionState state) => state.Turn = ++_lastTurn;

    /// <summary>Returns a number that no partition state of this consumer has had as its version.</summary>
    public int NextVersion() => ++_lastVersion;

    public void Activate(PartitionState state)
    {
        if (!state.IsActive && Find(state.Partition) == state)
        {
            state.IsActive = true;
            _active.Add(state);
        }
    }

    public void ActivateAll()
    {
        foreach (PartitionState state in _partitions.Values)
        {
            Activate(state);
        }
    }

    /// <summary>Activates all partitions if the metadata is new.</summary>
    public void See(ClusterView view)
    {
        if (!ReferenceEquals(view, _view))
        {
            _view = view;
            ActivateAll();
        }
    }

    /// <summary>Removes partitions from <see cref="Active"/> until their state or the metadata changes.</summary>
    public void Deactivate(Predicate<PartitionState> isQuiet)
    {
        foreach (PartitionState state in _active)
        {
            state.IsActive = !isQuiet(state);
        }

        _active.RemoveAll(static state => !state.IsActive);
    }

    public Guid TopicIdOf(PartitionState state) => state.TopicIdOr(_view?.FindTopic(state.Partition.Topic)?.Id ?? Guid.Empty);

    private Dictionary<TopicPartition, OffsetAndMetadata> Offsets(Func<PartitionState, Position> positionOf)
    {
        lock (Gate)
        {
            return All.Where(static state => state.HasPosition).ToDictionary(static state => state.Partition, state =>
            {
                Position position = positionOf(state);
                return new OffsetAndMetadata(position.Offset, "", position.LeaderEpoch) { TopicId = TopicIdOf(state) };
            });
        }
    }
}
