using System.Runtime.InteropServices;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Coordination.Sharing;

/// <summary>
/// The rules that a <see cref="SharePartition"/> keeps. It remembers the ranges after the previous event, to check what
/// has happened to each record. Exists only if <see cref="Invariants.AreChecked"/>.
/// </summary>
internal sealed class SharePartitionInvariants
{
    private List<RecordRange> _before = [];
    private List<RecordRange> _after = [];
    private long _start = long.MinValue;
    private long _end = long.MinValue;

    /// <summary>Checks the state after an event. Retention has deleted the records below the log's start.</summary>
    public void Check(SharePartition partition, long logStart, long nowMs)
    {
        long start = partition.StartOffset;
        long end = partition.EndOffset;
        Invariants.Require(
            start >= _start && end >= _end,
            $"The offsets in flight went back from {_start}..{_end} to {start}..{end}.");
        _after.Clear();
        partition.CopyRangesTo(_after);
        CheckRanges(partition);
        CheckChanges(partition, logStart, nowMs);
        _start = start;
        _end = end;
        (_before, _after) = (_after, _before);
    }

    private void CheckRanges(SharePartition partition)
    {
        long next = partition.StartOffset;
        foreach (ref readonly var range in CollectionsMarshal.AsSpan(_after))
        {
            Invariants.Require(
                range.First == next && range.Last >= next,
                $"There is a hole or an overlap at offset {next}: {range}.");
            Invariants.Require(
                range.Holder is null || (range.State == RecordState.Acquired && range.DueMs != RecordRange.Never),
                $"Records have a holder, but no lock that expires: {range}.");
            Invariants.Require(
                range.State != RecordState.Acquired || range.Holder is not null || range.Next is not null,
                $"Acquired records have no holder, and are not being released: {range}.");
            Invariants.Require(
                !range.IsWriting || (partition.IsWriting && range.Next is not null),
                $"Records wait for a write that does not contain them: {range}.");
            next = range.Last + 1;
        }

        Invariants.Require(next == partition.EndOffset, $"The ranges end at {next}, not at {partition.EndOffset}.");
    }

    /// <summary>Compares each earlier range with the ranges that have its offsets now.</summary>
    private void CheckChanges(SharePartition partition, long logStart, long nowMs)
    {
        var ranges = CollectionsMarshal.AsSpan(_after);
        int first = 0;
        foreach (ref readonly var before in CollectionsMarshal.AsSpan(_before))
        {
            if (before.First < partition.StartOffset)
            {
                CheckChange(before, RecordRange.Settled(before.First, partition.StartOffset - 1), logStart, nowMs);
            }

            while (first < ranges.Length && ranges[first].Last < before.First)
            {
                first++;
            }

            for (int i = first; i < ranges.Length && ranges[i].First <= before.Last; i++)
            {
                CheckChange(before, ranges[i], logStart, nowMs);
            }
        }
    }

    private static void CheckChange(in RecordRange before, in RecordRange after, long logStart, long nowMs)
    {
        if (before.IsSettled)
        {
            Invariants.Require(after.IsSettled && after.Next is null, $"Settled records have come back: {after}.");
            return;
        }

        bool isDeleted = after.IsSettled && Math.Min(before.Last, after.Last) < logStart;
        bool isAcquired = before.State == RecordState.Available && after.State == RecordState.Acquired;
        Invariants.Require(
            after.State == before.State || before.IsWriting || isAcquired || isDeleted,
            $"Records became {after.State} without a write: {before}.");
        bool isUncounted = before is { Holder: not null, Next: null } && after is { Holder: null, Next: RecordState.Available }
            && after.DeliveryCount == before.DeliveryCount - 1;
        bool isCounted = isAcquired && before.DeliveryCount < SharePartition.MaxDeliveryCount;
        Invariants.Require(
            after.IsSettled || isUncounted || after.DeliveryCount == before.DeliveryCount + (isCounted ? 1 : 0),
            $"The delivery count became {after.DeliveryCount}, which does not count the deliveries: {before}.");
        Invariants.Require(
            after.Holder is null || after.Holder == before.Holder || before.IsDeliverable(nowMs),
            $"A member got records that were not deliverable: {before}.");
    }
}
