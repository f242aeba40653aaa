namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// The offsets that the application has stored for its next commit, if <c>enable.auto.offset.store</c> is off. Each belongs to the state of its partition, so it
/// is forgotten with the partition. Thread-safe.
/// </summary>
internal sealed class StoredOffsets(Assignment assignment, ConsumerOptions options)
{
    private volatile bool _hasChanged, _isUsed;

    /// <summary>Whether commits cover the stored offsets instead of the positions.</summary>
    public bool IsOn { get; } = !options.EnableAutoOffsetStore;

    /// <summary>Whether an offset has been stored since the last call of <see cref="ToCommit"/>.</summary>
    public bool HasChanged => _hasChanged;

    /// <summary>Whether the application has ever tried to store an offset, or has committed offsets of its own.</summary>
    public bool IsUsed => _isUsed;

    /// <summary>Stores the offset after a record. Returns false if the partition is not assigned, or its position has not passed the record.</summary>
    public bool Store<TKey, TValue>(ConsumerRecord<TKey, TValue> record)
    {
        ThrowIfOff();
        _isUsed = true;
        lock (assignment.Gate)
        {
            return assignment.Find(record.TopicPartition) is { } state
                && HasPassed(state, record)
                && Store(record.TopicPartition, new OffsetAndMetadata(record.Offset + 1, "", record.LeaderEpoch));
        }
    }

    /// <summary>Stores the offset of the next record to read. Returns false if the partition is not assigned.</summary>
    public bool Store(TopicPartition partition, OffsetAndMetadata offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset.Offset);
        ThrowIfOff();
        _isUsed = true;
        lock (assignment.Gate)
        {
            if (assignment.Find(partition) is not { } state)
            {
                return false;
            }

            state.Stored = offset.TopicId == Guid.Empty ? offset with { TopicId = assignment.TopicIdOf(state) } : offset;
            _hasChanged = true;
            return true;
        }
    }

    /// <summary>All stored offsets. They stay stored, so the next commit makes up for one that fails.</summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> ToCommit()
    {
        lock (assignment.Gate)
        {
            _hasChanged = false;
            return assignment.All.Where(static state => state.Stored is not null).ToDictionary(static state => state.Partition, static state => state.Stored!);
        }
    }

    /// <summary>The application commits offsets of its own for these partitions.</summary>
    public void Forget(IEnumerable<TopicPartition> partitions)
    {
        _isUsed = true;
        lock (assignment.Gate)
        {
            foreach (TopicPartition partition in partitions)
            {
                assignment.Find(partition)?.Stored = null;
            }
        }
    }

    /// <summary>A record ahead of the position will be read again. The offset of one from a deleted topic would skip records of the new one.</summary>
    private bool HasPassed<TKey, TValue>(PartitionState state, ConsumerRecord<TKey, TValue> record) =>
        state.HasPosition && record.Offset < state.Position.Offset
        && (record.TopicIdHash == 0 || record.TopicIdHash == assignment.TopicIdOf(state).GetHashCode());

    private void ThrowIfOff()
    {
        if (!IsOn)
        {
            throw new InvalidOperationException(
                "StoreOffset needs enable.auto.offset.store=false, or commits would also cover records that are not stored. "
                + "That key is ignored in properties that have enable.auto.commit=false, and by Microsoft's configuration binder: "
                + "set EnableAutoOffsetStore = false in code.");
        }

        if (options.GroupId is null)
        {
            throw new InvalidOperationException("StoreOffset needs a group to commit to. Set group.id.");
        }
    }
}
