namespace Barnabas.Coordination.Sharing;

/// <summary>
/// The offsets, both ends included, within which the records of the next delivery lie. Records that have failed several times are throttled: they travel
/// apart from others, in deliveries that halve each time, so that a poison record takes no neighbours with it. Immutable.
/// </summary>
/// <param name="First">The first record to deliver.</param>
/// <param name="Last">The last record to deliver.</param>
/// <param name="ThrottledCount">The delivery count that all records of a throttled delivery have; null for an ordinary delivery.</param>
internal readonly record struct DeliveryPlan(long First, long Last, short? ThrottledCount)
{
    /// <summary>Chooses up to <paramref name="maxRecords"/> records from <paramref name="from"/> up to, but not including, <paramref name="end"/>.</summary>
    /// <param name="ranges">The ranges that have such offsets, in ascending order.</param>
    /// <param name="settings">The group's settings.</param>
    /// <param name="from">The first offset to consider.</param>
    /// <param name="end">The offset after the last one.</param>
    /// <param name="maxRecords">How many records may be locked.</param>
    /// <param name="minThrottled">How many records a throttled delivery may have in any case.</param>
    /// <param name="nowMs">The time.</param>
    public static DeliveryPlan? Choose(
        ReadOnlySpan<RecordRange> ranges, SharePartitionSettings settings, long from, long end, long maxRecords, int minThrottled, long nowMs)
    {
        DeliveryPlan? plan = null;
        foreach (ref readonly var range in ranges)
        {
            if (!range.IsDeliverable(nowMs))
            {
                continue;
            }

            if (maxRecords <= 0 || plan?.Takes(range, settings) == false)
            {
                return plan;
            }

            long first = Math.Max(range.First, from);
            if (plan is null && IsThrottled(range, settings))
            {
                bool travelsAlone = range.DeliveryCount >= settings.DeliveryLimit - 1;
                maxRecords = Math.Min(maxRecords, Math.Max(travelsAlone ? 1 : range.DeliverySize / 2, minThrottled));
                plan = new(first, first, range.DeliveryCount);
            }

            long taken = Math.Min(maxRecords, Math.Min(range.Last + 1, end) - first);
            plan = new(plan?.First ?? first, first + taken - 1, plan?.ThrottledCount);
            maxRecords -= taken;
        }

        return plan;
    }

    /// <summary>Whether deliverable records may be part of this delivery.</summary>
    public bool Takes(in RecordRange range, SharePartitionSettings settings) =>
        ThrottledCount is { } count ? range.DeliveryCount == count : !IsThrottled(range, settings);

    private static bool IsThrottled(in RecordRange range, SharePartitionSettings settings) =>
        range.DeliveryCount >= (settings.DeliveryLimit + 1) / 2;
}
