using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Logs;

namespace Barnabas.Broker.Replication;

/// <summary>Applies a leader's response to a follower's log: appends, truncates or starts over. Never waits for a sync. Stateless.</summary>
internal static class FollowerLog
{
    /// <summary>Returns the first fetch position for the leader of an epoch.</summary>
    public static FollowedPartition Begin(Partition partition, int leaderEpoch)
    {
        if (partition.Repair.FollowsFromDamage && partition.Log.Damage.From is { } damage)
        {
            // The leader must never hear of the records that are about to be cut off, or it could count them as replicated.
            return new(partition.TopicId, partition.Id.Partition, leaderEpoch)
            {
                Offset = damage,
                IsAtDamage = true,
                LastEpoch = partition.Log.Epochs.EpochOf(damage - 1),
                LogStart = partition.Log.LogStartOffset,
                Deletion = MissedDeletions.KnownTo(partition),
            };
        }

        long? unconfirmed = UnconfirmedIn(partition, from: 0);
        return new(partition.TopicId, partition.Id.Partition, leaderEpoch)
        {
            Offset = MustProbe(partition) ? FollowedPartition.ProbeOffset : unconfirmed ?? partition.Log.LogEndOffset,
            UnconfirmedFrom = unconfirmed,
            LastEpoch = EpochToCheck(partition, leaderEpoch) ?? OwnOf(partition).LastEpoch,
            LogStart = partition.Log.LogStartOffset,
            Deletion = MissedDeletions.KnownTo(partition),
        };
    }

    /// <summary>Applies the leader's fetch response, unless it is OffsetOutOfRange: see <see cref="AlignEnd"/>.</summary>
    public static ErrorCode Take(Partition partition, FollowedPartition followed, FetchResponse.PartitionData data)
    {
        if (data.ErrorCode != ErrorCode.None)
        {
            return data.ErrorCode;
        }

        followed.Deletion = null;
        if (followed.Offset == FollowedPartition.ProbeOffset)
        {
            // In all other cases, the next fetch either proves a common record or is refused.
            return data.LogStartOffset == partition.Log.LogEndOffset ? AlignStart(partition, followed, data.LogStartOffset) : ErrorCode.None;
        }

        if (data.DivergingEpoch.EndOffset >= 0)
        {
            long divergence = Alignment.DivergenceOf(partition.Log, data.DivergingEpoch.Epoch, data.DivergingEpoch.EndOffset);
            var truncated = Realign(partition, new Alignment.Other(data.LogStartOffset, followed.LeaderEpoch) { Divergence = divergence });
            followed.UnconfirmedFrom = truncated == ErrorCode.None ? UnconfirmedIn(partition, from: 0) : null;
            return truncated;
        }

        if (followed.Offset > partition.Log.LogEndOffset)
        {
            // A truncation failed after it had dropped records, so the fetch offset has not moved. Appending this response would leave a hole.
            return partition.AsFollower.Truncate(partition.Log.LogEndOffset, followed.LeaderEpoch);
        }

        var records = data.Records.IsNull ? default : data.Records.Memory;
        if (followed.UnconfirmedFrom is { } from)
        {
            return Confirm(partition, followed, from, records, data);
        }

        var error = Append(partition, followed, records, data);
        if (error != ErrorCode.CorruptMessage)
        {
            long end = partition.Log.LogEndOffset;
            followed.BehindAt = error == ErrorCode.None && end < data.HighWatermark ? end : null;
            return error;
        }

        // The batches before a bad one may be just those that are damaged on the other replicas.
        _ = FetchedBatches.Check(records.Span, out int intact);
        return intact > 0 && intact < records.Length ? Append(partition, followed, records[..intact], data) : error;
    }

    /// <summary>
    /// Handles a fetch offset that is out of the leader's range. Truncates the log if the leader's log ends earlier, as after an unclean election. Otherwise
    /// returns null: the leader's log then starts later, see <see cref="AlignStart"/>.
    /// </summary>
    public static ErrorCode? AlignEnd(Partition partition, FollowedPartition followed, long leaderEnd) =>
        leaderEnd < partition.Log.LogEndOffset ? Realign(partition, new Alignment.Other(Start: -1, followed.LeaderEpoch) { End = leaderEnd }) : null;

    /// <summary>Starts over at the leader's log start offset, if the records before that were deleted while this follower was away.</summary>
    public static ErrorCode AlignStart(Partition partition, FollowedPartition followed, long leaderStart)
    {
        if (followed.UnconfirmedFrom < leaderStart)
        {
            // The rest may be committed, so it is compared and not dropped.
            followed.UnconfirmedFrom = leaderStart;
        }

        return Realign(partition, new Alignment.Other(leaderStart, followed.LeaderEpoch));
    }

    /// <summary>Takes the place of all other steps while <see cref="FollowedPartition.IsAtDamage"/>.</summary>
    public static ErrorCode CutDamage(Partition partition, FollowedPartition followed, ErrorCode response)
    {
        bool isServed = response is ErrorCode.None or ErrorCode.OffsetOutOfRange or ErrorCode.OffsetMovedToTieredStorage;
        var error = isServed ? partition.Repair.CutDamage(followed.LeaderEpoch) : response;
        if (error == ErrorCode.None)
        {
            followed.IsAtDamage = false;
            followed.ProbesNext = MustProbe(partition);
            followed.UnconfirmedFrom = UnconfirmedIn(partition, from: 0);
        }

        return error;
    }

    /// <summary>Moves the fetch position after the log has changed.</summary>
    public static void Proceed(FetchPlan plan, Partition partition, FollowedPartition followed)
    {
        if (followed.IsAtDamage)
        {
            return;
        }

        followed.UnconfirmedFrom = followed.UnconfirmedFrom is { } from ? UnconfirmedIn(partition, from) : null;
        var own = OwnOf(partition);
        int lastEpoch = EpochToCheck(partition, followed.LeaderEpoch) ?? own.LastEpoch;
        long offset = followed.ProbesNext ? FollowedPartition.ProbeOffset : followed.UnconfirmedFrom ?? own.End;
        followed.ProbesNext = false;
        plan.Move(followed, offset, lastEpoch, own.Start);
    }

    /// <summary>A fetch from the leader's start would put this replica into the ISR, which makes the cluster forget the unclean election.</summary>
    private static bool MustProbe(Partition partition) =>
        partition.AsFollower.IsPassedOver && partition.Log.LogStartOffset < partition.Log.LogEndOffset;

    /// <summary>An empty log has no record by whose epoch a later leader could see a divergence.</summary>
    private static int? EpochToCheck(Partition partition, int leaderEpoch) =>
        (partition.Log.Retention.Notes.EmptiedInEpoch ?? EpochIfUnknown(partition)) is { } epoch && epoch < leaderEpoch ? epoch : null;

    /// <summary>
    /// Other software or a power failure can empty a log without a note. After an unclean election, only the first epoch is
    /// safe to claim.
    /// </summary>
    private static int? EpochIfUnknown(Partition partition) =>
        partition.AsFollower.IsPassedOver && OwnOf(partition) is { End: > 0, LastEpoch: < 0 } own && own.Start == own.End ? 0 : null;

    /// <summary>Aligns the log with a leader that has rejected its end offset.</summary>
    private static ErrorCode Realign(Partition partition, in Alignment.Other leader)
    {
        var error = Align(partition, leader);
        return error != ErrorCode.None ? error : partition.Log.Retention.NoteIfEmptied(leader.Epoch);
    }

    private static ErrorCode Align(Partition partition, in Alignment.Other leader)
    {
        var own = OwnOf(partition);
        var (step, offset) = Alignment.Decide(own, leader);
        bool isBeyondComparison = Alignment.IsBeyondComparison(own, leader);
        if (isBeyondComparison && partition.AsFollower.IsPassedOver)
        {
            // What an unclean leader has deleted at these offsets may have been other records.
            if (partition.Log.Salvage.KeepDeleted(leader.Start, leader.Epoch) is not ErrorCode.None and var waiting)
            {
                return waiting;
            }

            step = Alignment.Steps.Reset;
        }

        var error = step switch
        {
            Alignment.Steps.Cut when isBeyondComparison => partition.AsFollower.TruncateAfterDeleted(offset, leader.Epoch),
            Alignment.Steps.Cut => partition.AsFollower.Truncate(offset, leader.Epoch),
            Alignment.Steps.Reset => StartOver(partition, offset, leader),
            _ => ErrorCode.None,
        };
        if (error == ErrorCode.ReplicaNotAvailable)
        {
            partition.AsFollower.MakeRoomBelow(offset, leader.Start, leader.Epoch);
        }

        return error;
    }

    /// <summary>Records below the leader's log start offset need no copy, unless they are known to differ from what it has deleted.</summary>
    private static ErrorCode StartOver(Partition partition, long offset, in Alignment.Other leader)
    {
        var error = leader.Divergence is null ? ErrorCode.None : partition.AsFollower.PrepareToDrop(offset, leader.Epoch, mayEmpty: true);
        return error != ErrorCode.None ? error : partition.AsFollower.StartOver(offset, leader.Epoch);
    }

    private static ErrorCode Append(Partition partition, FollowedPartition followed, ReadOnlyMemory<byte> records, FetchResponse.PartitionData data)
    {
        // While the epochs agree, only deleted records can be in the way. Any other overlap is refused, and destroys nothing.
        bool areAllDeleted = Math.Max(partition.Log.LogStartOffset, data.LogStartOffset) >= partition.Log.LogEndOffset;
        var leader = new Alignment.Other(Math.Min(data.LogStartOffset, partition.Log.LogEndOffset), followed.LeaderEpoch);
        var error = areAllDeleted ? Align(partition, leader with { NextBatch = FetchedBatches.OffsetsOfFirst(records) }) : ErrorCode.None;
        error = error != ErrorCode.None ? error : partition.AsFollower.OnAligned(followed.LeaderEpoch);
        if (error != ErrorCode.None)
        {
            // A fetch session repeats no empty response, but the leader responds to every probe.
            followed.Offset = partition.AsFollower.IsPassedOver ? FollowedPartition.ProbeOffset : followed.Offset;
            return error;
        }

        var holes = HolesField.Read(data.UnknownTaggedFields);
        partition.Log.Damage.OnHolesOfLeader(holes);
        return holes?.Max(static hole => (long?)hole.End) > partition.Log.LogEndOffset
            ? AppendAcross(holes, partition, followed.LeaderEpoch, records, data)
            : AppendFetched(partition, followed.LeaderEpoch, records, data);
    }

    private static ErrorCode AppendFetched(Partition partition, int leaderEpoch, ReadOnlyMemory<byte> records, FetchResponse.PartitionData data) =>
        partition.AsFollower.Append(records, leaderEpoch, data.HighWatermark, data.LogStartOffset, ArrivalField.Read(data.UnknownTaggedFields));

    /// <summary>A method of its own, so that other appends allocate no closure.</summary>
    private static ErrorCode AppendAcross(
        List<(long From, long End)> holes, Partition partition, int leaderEpoch, ReadOnlyMemory<byte> records, FetchResponse.PartitionData data) =>
        partition.Log.Damage.AppendAcross(holes, records.Span, () => AppendFetched(partition, leaderEpoch, records, data));

    /// <summary>
    /// Messages of formats v0 and v1 have no epoch that would let the leader detect that the logs have diverged. Returns the first of them that is not known to
    /// be committed, or null if the log does not end with such messages.
    /// </summary>
    private static long? UnconfirmedIn(Partition partition, long from)
    {
        var own = Alignment.Own.Of(partition.Log, Math.Max(from, partition.HighWatermark));
        return Alignment.Decide(own, new Alignment.Other(Start: -1, Epoch: -1)) is (Alignment.Steps.Compare, long offset) ? offset : null;
    }

    /// <summary>
    /// Compares the unconfirmed records with the leader's, and truncates the log where they differ. Truncating at the high watermark without comparing would
    /// lose committed records if this replica had to lead next.
    /// </summary>
    private static ErrorCode Confirm(Partition partition, FollowedPartition followed, long from, ReadOnlyMemory<byte> records, FetchResponse.PartitionData data)
    {
        var (error, shared, end) = LogComparison.SharedWith(partition.Log, from, records.Span);
        if (error != ErrorCode.None)
        {
            return error;
        }

        // A response may also be empty because of a size limit or a throttle.
        if (FetchedBatches.HasBatch(records.Span[shared..]) || (records.IsEmpty && data.HighWatermark <= from))
        {
            error = partition.AsFollower.Truncate(end, followed.LeaderEpoch);

            // A log that was really cut refuses these until the cut is durable.
            error = error != ErrorCode.None ? error : Append(partition, followed, records[shared..], data);
            end = partition.Log.LogEndOffset;
        }
        else
        {
            error = partition.AsFollower.Append(default, followed.LeaderEpoch, Math.Min(data.HighWatermark, end), data.LogStartOffset);
        }

        // After an error, the same offset is fetched again.
        followed.UnconfirmedFrom = error == ErrorCode.None ? end : from;
        return error;
    }

    private static Alignment.Own OwnOf(Partition partition) => Alignment.Own.Of(partition.Log, partition.HighWatermark);
}
