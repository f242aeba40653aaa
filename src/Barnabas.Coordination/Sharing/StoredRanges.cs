using Barnabas.Coordination.ShareState;

namespace Barnabas.Coordination.Sharing;

/// <summary>Converts between a share partition's ranges and the batches that the share coordinator stores. Stateless.</summary>
internal static class StoredRanges
{
    /// <summary>
    /// The time of a record's first failure is not stored, so it is estimated from the back-offs that the record has had.
    /// </summary>
    public static RecordRange Read(StateBatch batch, long first, SharePartitionSettings settings, long nowMs)
    {
        var range = new RecordRange(first, batch.LastOffset, RecordState.Available) { DeliveryCount = batch.DeliveryCount };
        long sinceMs = nowMs - settings.Backoff.TotalMs(batch.DeliveryCount - 1);
        return (RecordState)batch.DeliveryState switch
        {
            RecordState.Acknowledged or RecordState.Archived => RecordRange.Settled(range.First, range.Last),
            RecordState.Archiving => range with
            {
                State = RecordState.Archiving,
                Reason = batch.DeliveryCount < settings.DeliveryLimit ? GiveUpReason.Rejected : GiveUpReason.DeliveryLimit,
                FailingSinceMs = batch.DeliveryCount > 1 ? sinceMs : RecordRange.Never,
            },
            _ when batch.DeliveryCount <= 0 => range,
            _ => range with { DeliverySize = (int)Math.Min(range.Length, int.MaxValue), DueMs = nowMs, FailingSinceMs = sinceMs },
        };
    }

    /// <summary>Adds the next state of a range to a write.</summary>
    /// <param name="batches">The write's batches so far.</param>
    /// <param name="range">Records with a next state.</param>
    /// <param name="detailedBelow">
    /// From this offset on, all settled records are stored alike. The coordinator keeps everything above the start offset,
    /// which a waiting record may hold for weeks, and joins only batches with the same state and count. The highest count
    /// also overrides whatever was stored for these records before.
    /// </param>
    public static void Write(List<StateBatch> batches, in RecordRange range, long detailedBelow)
    {
        var batch = range.First >= detailedBelow && range.Next is RecordState.Acknowledged or RecordState.Archived
            ? new StateBatch(range.First, range.Last, (sbyte)RecordState.Archived, short.MaxValue)
            : new StateBatch(range.First, range.Last, (sbyte)range.Next!.Value, range.DeliveryCount);
        if (batches is [.., var previous] && previous == batch with { FirstOffset = previous.FirstOffset, LastOffset = range.First - 1 })
        {
            batches[^1] = previous with { LastOffset = range.Last };
        }
        else
        {
            batches.Add(batch);
        }
    }
}
