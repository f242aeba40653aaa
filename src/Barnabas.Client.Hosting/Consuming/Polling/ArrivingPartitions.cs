namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Decides which of a service's partitions have to wait until its tables are current. A pure state machine.</summary>
/// <typeparam name="TWait">A wait for the tables.</typeparam>
internal sealed class ArrivingPartitions<TWait>
    where TWait : class
{
    /// <summary>The partitions without a position, each with the offset at which the service has just given it up, if it has.</summary>
    private readonly Dictionary<TopicPartition, long?> _unplaced = [];

    private readonly Dictionary<TopicPartition, TWait> _waiting = [];

    /// <summary>The committed offsets of the partitions that were revoked since the last assignment.</summary>
    private readonly Dictionary<TopicPartition, long> _revoked = [];

    public bool IsEmpty => _unplaced.Count == 0 && _waiting.Count == 0;

    /// <summary>Each partition that is held back, with its wait; null while its position is unknown.</summary>
    public IEnumerable<(TopicPartition Partition, TWait? Wait)> Held =>
        [.. _unplaced.Keys.Select(static partition => (partition, (TWait?)null)), .. _waiting.Select(static pair => (pair.Key, (TWait?)pair.Value))];

    public bool Contains(TopicPartition partition) => !IsEmpty && (_unplaced.ContainsKey(partition) || _waiting.ContainsKey(partition));

    public void OnAssigned(IEnumerable<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            _unplaced[partition] = _revoked.TryGetValue(partition, out long offset) ? offset : null;
        }

        _revoked.Clear();
    }

    /// <param name="partition">A partition that was revoked or lost.</param>
    /// <param name="committed">The offset of the service's last commit in it; null if there was none.</param>
    public void OnReleased(TopicPartition partition, long? committed)
    {
        long? offset = _unplaced.Remove(partition, out long? earlier) ? earlier : _waiting.Remove(partition) ? null : committed;
        if (offset is not null)
        {
            _revoked[partition] = offset.Value;
        }
    }

    /// <summary>
    /// A wait begins only once the position is known, because the last owner's transaction can add records until then. A partition
    /// needs no wait if it comes back at the service's own offset, as after an eager rebalance: nobody else has handled it.
    /// </summary>
    public void OnPositions(IEnumerable<(TopicPartition Partition, long Offset)> positions, Func<TWait> beginWait)
    {
        TWait? wait = null;
        foreach (var (partition, offset) in positions)
        {
            if (_unplaced.Remove(partition, out long? own) && own != offset)
            {
                _waiting[partition] = wait ??= beginWait();
            }
        }
    }

    public void EndWaits(Func<TWait, bool> isOver)
    {
        foreach (var (partition, _) in _waiting.Where(pair => isOver(pair.Value)))
        {
            _waiting.Remove(partition);
        }
    }
}
