namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// The partitions that a consumer reads, in the order in which the next fetch lists them. Changed by the application's thread during its calls, and by the
/// consumer's loop. Thread-safe only while the caller holds <see cref="Gate"/>.
/// </summary>
internal sealed class Assignment
{
    private readonly OrderedDictionary<TopicPartition, PartitionState> _partitions = [];
    private int _lastVersion;

    public Lock Gate { get; } = new();

    public IEnumerable<PartitionState> All => _partitions.Values;

    public IReadOnlyCollection<TopicPartition> Partitions => _partitions.Keys;

    public PartitionState? Find(TopicPartition partition) => _partitions.GetValueOrDefault(partition);

    /// <exception cref="InvalidOperationException">The partition is not assigned to this consumer.</exception>
    public PartitionState Get(TopicPartition partition) =>
        Find(partition) ?? throw new InvalidOperationException($"Partition {partition} is not assigned to this consumer.");

    /// <summary>
    /// For each partition, the offset after the last record returned to the application: what an explicit commit covers. Takes the lock itself.
    /// </summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> Positions() => Offsets(static state => state.Position);

    /// <summary>
    /// For each partition, the offset after the last record that the application has finished with: what an automatic commit covers. Takes the lock itself.
    /// </summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> DonePositions() => Offsets(static state => state.Done);

    /// <summary>Replaces the assignment. Partitions that were assigned before keep their position.</summary>
    public void Replace(IReadOnlyCollection<TopicPartition> partitions)
    {
        var wanted = partitions.ToHashSet();
        foreach (TopicPartition gone in _partitions.Keys.Where(partition => !wanted.Contains(partition)).ToArray())
        {
            _partitions.Remove(gone, out PartitionState? state);
            state!.Retire();
        }

        foreach (TopicPartition partition in partitions)
        {
            if (!_partitions.ContainsKey(partition))
            {
                _partitions.Add(partition, new(partition, () => ++_lastVersion));
            }
        }
    }

    /// <summary>Moves a partition to the end of the order, so that every partition gets its turn.</summary>
    public void MoveToEnd(TopicPartition partition)
    {
        if (_partitions.Remove(partition, out PartitionState? state))
        {
            _partitions.Add(partition, state);
        }
    }

    private Dictionary<TopicPartition, OffsetAndMetadata> Offsets(Func<PartitionState, Position> positionOf)
    {
        lock (Gate)
        {
            return All.Where(static state => state.HasPosition).ToDictionary(static state => state.Partition, state =>
            {
                Position position = positionOf(state);
                return new OffsetAndMetadata(position.Offset, "", position.LeaderEpoch);
            });
        }
    }
}
