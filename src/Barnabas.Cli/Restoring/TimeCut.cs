using Barnabas.Broker.Restoring;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Finds the offset that each partition had reached at a time. Producers choose their timestamps, so these decide only between the
/// restore points before and after that time. Owned by one task.
/// </summary>
/// <param name="timeMs">The time.</param>
/// <param name="earliest">For each partition, an offset that it had reached by then.</param>
/// <param name="latest">For each partition, an offset that it had not passed. The first record after the time lowers it.</param>
internal sealed class TimeCut(long timeMs, long[] earliest, long[] latest)
{
    private readonly Dictionary<int, long> _lastMissing = [];

    /// <summary>The partitions have reached <paramref name="ends"/> since their last restore point.</summary>
    public static TimeCut Of(long timeMs, IReadOnlyList<TopicState> states, long[] ends)
    {
        TopicState? before = states.LastOrDefault(state => state.Kept.TimeMs <= timeMs);
        long[] earliest = [.. ends.Select((_, index) => before?.Copies.GetValueOrDefault(index)?.End ?? 0)];
        long[] latest = [.. ends.Select((end, index) => FirstEndAfter(index) ?? end)];
        return new TimeCut(timeMs, earliest, latest);

        long? FirstEndAfter(int partition) =>
            states.Select(state => state.Copies.GetValueOrDefault(partition)).FirstOrDefault(copy => copy?.AsOfMs >= timeMs)?.End;
    }

    public static TimeCut At(long[] offsets) => new(long.MaxValue, offsets, [.. offsets]);

    /// <summary>Each partition's records must come in order.</summary>
    public bool IsAfter(KeyedRecord record)
    {
        if (record.Offset >= earliest[record.Partition] && record.Timestamp >= timeMs)
        {
            latest[record.Partition] = Math.Min(latest[record.Partition], record.Offset);
        }

        long gapEnd = Math.Min(record.Offset, latest[record.Partition]);
        if (record.GapStart is { } gapStart && Math.Max(gapStart, earliest[record.Partition]) < gapEnd)
        {
            _lastMissing[record.Partition] = Math.Max(LastMissing(record.Partition), gapEnd - 1);
        }

        return record.Offset >= latest[record.Partition];
    }

    /// <summary>
    /// Returns the last removed offset that may have been written before the time, or -1. Those before the last restore point do not
    /// count, because the point has the records that replaced them.
    /// </summary>
    public long LastMissing(int partition) => _lastMissing.GetValueOrDefault(partition, -1);
}
