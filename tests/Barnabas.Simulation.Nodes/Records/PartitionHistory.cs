namespace Barnabas.Simulation.Nodes.Records;

/// <summary>What the replicas of one partition have had, in all processes. Each method returns the promise that a replica breaks, or null.</summary>
internal sealed class PartitionHistory(TopicPlan topic)
{
    private readonly SortedList<long, Batch> _committed = [];

    /// <summary>The size of the largest batch that any replica has had at each offset, committed or not.</summary>
    private readonly Dictionary<long, int> _sizes = [];

    /// <summary>The batches that compaction has removed or changed, whose timestamps no longer keep a segment.</summary>
    private readonly HashSet<long> _compacted = [];

    /// <summary>Those of them that compaction has removed whole.</summary>
    private readonly HashSet<long> _removed = [];

    private (long Offset, int LeaderEpoch) _highWatermark;

    /// <summary>The highest local start of any replica while it was tiered.</summary>
    private long _localStart;

    /// <summary>In the order of their offsets.</summary>
    public IList<Batch> Committed => _committed.Values;

    /// <summary>The records below this offset may be gone.</summary>
    public long MayStartAt { get; private set; }

    /// <summary>The latest epoch in which a replica of an unclean topic has led.</summary>
    public int LatestLedEpoch { get; set; } = -1;

    public void OnDeletionRequested(long offset) => MayStartAt = Math.Max(MayStartAt, offset);

    /// <summary>A replica whose tiering is switched off gives up what it has only in the store.</summary>
    public void OnStarts(long start, long localStart, bool isTiered)
    {
        _localStart = isTiered ? Math.Max(_localStart, localStart) : _localStart;
        MayStartAt = isTiered || !topic.IsSwitched ? MayStartAt : Math.Max(MayStartAt, Math.Min(start, _localStart));
    }

    public void OnCompacted(long start, long end, IEnumerable<Batch> left)
    {
        var intact = left.Select(static batch => (batch.BaseOffset, batch.Crc)).ToHashSet();
        _compacted.UnionWith(
            from batch in Committed
            where batch.BaseOffset >= start && batch.LastOffset < end && !intact.Contains((batch.BaseOffset, batch.Crc))
            select batch.BaseOffset);
        var present = intact.Select(static batch => batch.BaseOffset).ToHashSet();
        _removed.UnionWith(_compacted.Where(offset => offset >= start && offset < end && !present.Contains(offset)));
    }

    /// <summary>Whether a replica's compaction has removed every committed batch in a range of offsets.</summary>
    public bool IsCompacted(long from, long end) =>
        topic.IsCompacted && Committed.Where(batch => batch.LastOffset >= from && batch.BaseOffset < end).All(batch => _removed.Contains(batch.BaseOffset));

    public void OnAppended(Batch batch) => _sizes[batch.BaseOffset] = Math.Max(batch.Size, _sizes.GetValueOrDefault(batch.BaseOffset));

    /// <summary>A replica has a batch below its high watermark. Compaction may change its records, but not its offsets, epoch or producer.</summary>
    public string? OnCommitted(Batch batch) => _committed.TryAdd(batch.BaseOffset, batch) || _committed[batch.BaseOffset] is var known
        && (known.LastOffset, known.Epoch, known.ProducerId) == (batch.LastOffset, batch.Epoch, batch.ProducerId) && (topic.IsCompacted || known.Crc == batch.Crc)
        ? null
        : $"has committed {batch}, but another replica has committed {_committed[batch.BaseOffset]}";

    /// <summary>A leader has everything that was committed up to its epoch.</summary>
    public string? OnLeading(int epoch, long highWatermark, long logEnd)
    {
        if (highWatermark > _highWatermark.Offset)
        {
            _highWatermark = (highWatermark, epoch);
        }

        return epoch >= _highWatermark.LeaderEpoch && logEnd < _highWatermark.Offset
            ? $"leads in epoch {epoch} and ends at {logEnd}, but the high watermark was {_highWatermark.Offset} in epoch {_highWatermark.LeaderEpoch}"
            : null;
    }

    /// <summary>A log starts only after records that were deleted on request, are older than retention.ms, or have retention.bytes behind them.</summary>
    /// <param name="start">The log start offset.</param>
    /// <param name="nowMs">The latest time that the replica's clock has shown.</param>
    public string? OnStart(long start, long nowMs)
    {
        if (start <= MayStartAt)
        {
            return null;
        }

        if (topic is { RetentionMs: < 0, RetentionBytes: < 0 })
        {
            return $"starts at {start}, but only the records below {MayStartAt} were deleted";
        }

        foreach (Batch batch in _committed.Values.Where(batch => batch.LastOffset >= MayStartAt && batch.BaseOffset < start && !_compacted.Contains(batch.BaseOffset)))
        {
            bool isOld = topic.RetentionMs >= 0 && nowMs - batch.MaxTimestamp > topic.RetentionMs;
            if (!isOld && (topic.RetentionBytes < 0 || _sizes.Where(size => size.Key > batch.BaseOffset).Sum(static size => size.Value) < topic.RetentionBytes))
            {
                return $"starts at {start}, but retention does not cover {batch} at {nowMs}";
            }
        }

        MayStartAt = start;
        return null;
    }
}
