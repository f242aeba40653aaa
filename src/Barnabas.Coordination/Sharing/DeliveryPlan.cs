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
    public static DeliveryPlan? Choose(RecordRanges ranges, SharePartitionSettings settings, long from, long end, long maxRecords)
    {
        DeliveryPlan? plan = null;
        foreach (ref readonly var range in ranges.Overlapping(from, end - 1))
        {
            if (!range.IsDeliverable)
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
                bool isLastDelivery = range.DeliveryCount >= settings.DeliveryLimit - 1;
                maxRecords = Math.Min(maxRecords, isLastDelivery ? 1 : Math.Max(range.DeliverySize / 2, 1));
                plan = new(first, first, range.DeliveryCount);
            }

            long taken = Math.Min(maxRecords, Math.Min(range.Last + 1, end) - first);
            plan = new(plan?.First ?? first, first + taken - 1, plan?.ThrottledCount);
            maxRecords -= taken;
        }

        long fresh = Math.Min(maxRecords, Math.Min(end - ranges.End, settings.MaxInFlight - (ranges.End - ranges.Start)));
        return fresh > 0 && plan?.ThrottledCount is null ? new(plan?.First ?? ranges.End, ranges.End + fresh - 1, null) : plan;
    }

    /// <summary>Whether deliverable records may be part of this delivery.</summary>
    public bool Takes(in RecordRange range, SharePartitionSettings settings) =>
        ThrottledCount is { } count ? range.DeliveryCount == count : !IsThrottled(range, settings);

    private static bool IsThrottled(in RecordRange range, SharePartitionSettings settings) =>
        range.DeliveryCount >= (settings.DeliveryLimit + 1) / 2;
}
