using Barnabas.Broker.Backups;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>What becomes of one partition.</summary>
/// <param name="Log">What each replica starts with.</param>
/// <param name="LeaderEpoch">Above all that the old cluster has used.</param>
/// <param name="History">The epochs of the restored records.</param>
/// <param name="Report">For the operator.</param>
/// <param name="Aborted">The transactions that are open at the end of the restored records.</param>
internal sealed record PartitionPlan(
    PlannedLog Log, int LeaderEpoch, EpochHistory History, PartitionReport Report, IReadOnlyList<AbortReport> Aborted);

/// <summary>Decides where a partition of a restored cluster begins and ends. Pure.</summary>
internal static class PartitionPlanner
{
    /// <summary>Clients may have seen elections that the backup has not, and they ignore a leader with a lower epoch.</summary>
    public const int EpochGap = 1000;

    /// <summary>
    /// Chooses the segment whose history counts. After an unclean election it may end before others, whose records the
    /// cluster had given up.
    /// </summary>
    /// <param name="segments">Those of one partition.</param>
    /// <param name="restoredAt">
    /// Where an earlier restore has ended the partition. An old broker may have uploaded more, but the restored cluster has
    /// given those offsets to other records, and aborted the transactions that end there.
    /// </param>
    public static RemoteSegment? Last(IEnumerable<RemoteSegment> segments, SavedPosition? restoredAt) => segments
        .Where(segment => restoredAt is null || segment.EndOffset < restoredAt.End || segment.Epochs[^1].Epoch >= restoredAt.LeaderEpoch)
        .MaxBy(static segment => (segment.Epochs[^1].Epoch, segment.EndOffset, segment.Id));

    /// <summary>Chooses the segment that a copy continues. If that is gone, an earlier one still saves the records before it.</summary>
    public static RemoteSegment? Before(LogCopy copy, IEnumerable<RemoteSegment> segments) => segments
        .Where(segment => segment.EndOffset >= copy.Start && segment.EndOffset < copy.From)
        .MaxBy(segment => (segment.Id == copy.After, segment.LastEpoch <= copy.LastEpoch, segment.LastEpoch, segment.EndOffset, segment.Id));

    /// <param name="facts">What the store has.</param>
    /// <param name="topic">The topic in the backup.</param>
    /// <param name="index">The partition.</param>
    /// <param name="positions">What its replicas have reported.</param>
    /// <param name="committed">The highest offset that a group has committed.</param>
    /// <param name="nowMs">The time of the abort markers.</param>
    public static PartitionPlan Plan(
        RestoreFacts facts, SavedTopic topic, int index, IReadOnlyList<SavedPosition> positions, long committed, long nowMs)
    {
        StoredPartition? stored = facts.Stored.GetValueOrDefault((topic.Id, index));
        bool isRebuilt = SavedTopics.HasState(topic.Name) && !facts.IsCopy;
        LogCopy? copy = isRebuilt ? null : facts.Packs?.Copies.GetValueOrDefault((topic.Id, index));

        // After an unclean election, the start of an earlier epoch may lie above records that were written later.
        long oldStart = positions.MaxBy(static position => (position.LeaderEpoch, position.Start))?.Start ?? 0;
        long oldEnd = positions.Select(static position => position.End).Append(committed).Append(oldStart).Max();
        RemoteSegment? last = stored?.Last;
        int epoch = EpochGap + positions.Select(static position => position.LeaderEpoch)
            .Append(topic.Partitions[index].LeaderEpoch)
            .Append(ClockEpochs.At(nowMs))
            .Concat(stored?.Segments.Select(static segment => segment.LastEpoch) ?? [])
            .Max();
        if (copy is not null)
        {
            return FromPoint(topic, index, copy, stored, [.. facts.Packs!.Holes[(topic.Id, index)]], oldEnd, epoch);
        }

        bool isTiered = RestorePlanner.IsTiered(topic);
        if (stored is null || last is null || last.EndOffset < oldStart)
        {
            // It goes on above all known offsets, so that none of them stands for two records.
            var empty = new PlannedLog(topic.Id, index, oldEnd, oldEnd, []);
            var nothing = new PartitionReport(topic.Name, index, isTiered, oldEnd, oldEnd, [], oldEnd - oldStart);
            return new PartitionPlan(empty, epoch, new EpochHistory([], oldEnd), nothing, []);
        }

        long end = last.EndOffset + 1;
        var history = new EpochHistory([.. stored.Epochs.Where(entry => entry.StartOffset < end)], end);
        List<Hole> holes = Gaps(stored.Segments, history, oldStart);
        long lost = holes.Sum(static hole => hole.End - hole.Start) + Math.Max(0, oldEnd - end);

        // Retention may have removed the first segments since the backup. Passing a later hole would delete what precedes it.
        long start = holes is [var first, ..] && first.Start == oldStart ? first.End : oldStart;
        holes.RemoveAll(hole => hole.End <= start);
        ProducerStateEntry[] open =
        [
            .. stored.Producers.Where(static producer => producer.CurrentTransactionFirstOffset >= 0)
                .OrderBy(static producer => producer.ProducerId),
        ];
        var log = new PlannedLog(topic.Id, index, start, end, [.. open.Select((producer, i) => Abort(producer, end + i, epoch, nowMs))])
        {
            After = EndOf(stored),
        };
        return new PartitionPlan(
            log,
            epoch,
            history,
            new PartitionReport(topic.Name, index, isTiered, start, end, holes, lost),
            [.. open.Select(producer => new AbortReport(topic.Name, index, producer.ProducerId, producer.CurrentTransactionFirstOffset))]);
    }

    /// <summary>The point says how each open transaction ends, so none is reported.</summary>
    private static PartitionPlan FromPoint(
        SavedTopic topic, int index, LogCopy copy, StoredPartition? stored, Hole[] unpacked, long oldEnd, int epoch)
    {
        var history = new EpochHistory([.. stored?.Epochs.Where(entry => entry.StartOffset <= stored.Last?.EndOffset) ?? []], copy.From);
        List<Hole> gaps = Gaps(stored?.Segments ?? [], history, copy.Start);
        long start = gaps is [var first, ..] && first.Start == copy.Start ? first.End : copy.Start;
        long savedEnd = unpacked.Select(static hole => hole.End).Append(copy.End).Max();
        long lost = gaps.Concat(unpacked).Sum(static hole => hole.End - hole.Start) + Math.Max(0, oldEnd - savedEnd);
        Hole[] holes = [.. gaps.Where(hole => hole.End > start), .. unpacked];
        var log = new PlannedLog(topic.Id, index, start, copy.From, []) { After = EndOf(stored), Packed = copy };
        var report = new PartitionReport(topic.Name, index, RestorePlanner.IsTiered(topic), start, copy.End, holes, lost);
        return new PartitionPlan(log, epoch, history, report, []);
    }

    private static LastSegment? EndOf(StoredPartition? stored) => stored is { Last: { } last, EndState: var state }
        ? new LastSegment(last.Id, last.StartOffset, last.Epochs, state.ProducerSnapshot.ToArray(), state.LeaderEpochs.ToArray())
        : null;

    /// <summary>Returns the ranges from an offset on in which no segment has the history's records.</summary>
    private static List<Hole> Gaps(IEnumerable<RemoteSegment> segments, EpochHistory history, long from)
    {
        List<Hole> gaps = [];
        var ranges = segments.Select(segment => (Start: Math.Max(segment.StartOffset, history.Start), End: history.AgreedEnd(segment)));
        foreach (var (start, end) in ranges.Where(static range => range.Start < range.End).Order())
        {
            if (start > from)
            {
                gaps.Add(new Hole(from, start));
            }

            from = Math.Max(from, end);
        }

        if (from < history.LogEnd)
        {
            gaps.Add(new Hole(from, history.LogEnd));
        }

        return gaps;
    }

    /// <summary>The marker has a higher producer epoch, which fences the producer if it is still running.</summary>
    private static byte[] Abort(ProducerStateEntry producer, long offset, int leaderEpoch, long nowMs) =>
        ControlRecords.EndTransactionBatch(
            new EndTransactionMarker(ControlRecordType.Abort, Math.Max(0, producer.CoordinatorEpoch)),
            producer.ProducerId,
            (short)Math.Min(producer.Epoch + 1, short.MaxValue),
            nowMs,
            offset,
            leaderEpoch);
}
