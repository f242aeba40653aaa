using Barnabas.Coordination.Groups;
using Barnabas.Memory;

namespace Barnabas.Broker.Groups;

/// <summary>
/// Chooses the groups whose series one scrape computes. Its sample, the one before it and the exported series have to stay
/// within three quarters of the heap, together with the state. Thread-safe.
/// </summary>
internal sealed class ScrapeRoom(MemoryBudget memory, int maxSeries)
{
    private const int OffsetBytes = 100;
    private const int TopicBytes = 500;
    private const int SeriesBytes = 900;

    private readonly long _maxBytes = (memory.Limit / 2 * 3) - memory.UsedOf(BudgetPool.State);
    private readonly Lock _gate = new();
    private (long Groups, long Topics, long Offsets) _taken;

    /// <summary>The pairs of group and topic that had no room.</summary>
    public int LeftOut { get; private set; }

    /// <summary>Runs on the group's shard. The last eighth is kept for groups with members.</summary>
    public bool TryTake(GroupShard shard, Group group)
    {
        var committed = shard.Offsets.Committed.Of(group.Id);
        lock (_gate)
        {
            long groups = _taken.Groups + 1;
            long topics = _taken.Topics + committed.Count;
            long offsets = _taken.Offsets + shard.Offsets.Committed.CountOf(group.Id);

            // Two metrics have a series for each group, five for each of its topics, and three for each offset.
            long series = (2 * Math.Min(groups, maxSeries)) + (5 * Math.Min(topics, maxSeries)) + (3 * Math.Min(offsets, maxSeries));
            long bytes = (series * SeriesBytes) + (topics * TopicBytes) + (offsets * OffsetBytes);
            if (bytes > (group.IsEmpty ? _maxBytes / 8 * 7 : _maxBytes))
            {
                LeftOut += committed.Count;
                return false;
            }

            _taken = (groups, topics, offsets);
            return true;
        }
    }
}
