using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Logs;

namespace Barnabas.Broker.Replication;

/// <summary>Applies a leader's response to a follower's log: appends, truncates or starts over. Does no I/O except on the log. Stateless.</summary>
internal static class FollowerLog
{
    /// <summary>Returns the first fetch position for the leader of an epoch.</summary>
    public static FollowedPartition Begin(Partition partition, int leaderEpoch)
    {
        long? unconfirmed = UnconfirmedIn(partition, from: 0);
        long durable = Durability.EndOf(partition);
        bool needsFlush = durable < partition.Log.LogEndOffset;
        return new(partition.TopicId, partition.Id.Partition, leaderEpoch)
        {
            Offset = unconfirmed ?? durable,
            UnconfirmedFrom = unconfirmed,
            NeedsFlush = needsFlush,
            HasInheritedUnflushed = needsFlush,
            LastEpoch = partition.Log.Epochs.EpochOf(durable - 1),
            LogStart = partition.Log.LogStartOffset,
        };
    }

    /// <summary>Applies the leader's fetch response, unless it is OffsetOutOfRange: see <see cref="AlignEnd"/>.</summary>
    public static ErrorCode Take(Partition partition, FollowedPartition followed, FetchResponse.PartitionData data)
    {
        if (data.ErrorCode != ErrorCode.None)
        {
            return data.ErrorCode;
        }

        if (followed.NeedsFlush)
        {
            // The response repeats records that the log has already. Its high watermark counts, because a session sends that only once.
            // Above the fetch offset it says nothing about inherited records, because the leader has not compared their epochs yet.
            long committed = followed.HasInheritedUnflushed && data.HighWatermark > followed.Offset ? partition.HighWatermark : data.HighWatermark;
            followed.NeedsHighWatermark = committed < data.HighWatermark;
            var flushed = RepeatFlush(partition, followed);
            return followed.NeedsFlush || data.DivergingEpoch.EndOffset >= 0
                ? flushed
                : partition.AppendAsFollower(default, followed.LeaderEpoch, committed, data.LogStartOffset);
        }

        if (data.DivergingEpoch.EndOffset >= 0)
        {
            var own = partition.Log.OffsetForLeaderEpoch(data.DivergingEpoch.Epoch);
            long shared = Math.Min(own.Epoch >= 0 ? own.EndOffset : partition.Log.LogEndOffset, data.DivergingEpoch.EndOffset);

            // The logs may have diverged even earlier, among the records that the leader has deleted: see EndIfUnverifiable. That is not the case if only the
            // uncommitted records differ, as after an ordinary election.
            var truncated = shared <= data.LogStartOffset && shared > partition.Log.LogStartOffset && shared != partition.HighWatermark
                ? partition.StartOverAsFollower(shared, followed.LeaderEpoch)
                : partition.TruncateAsFollower(shared, followed.LeaderEpoch);
            followed.UnconfirmedFrom = truncated == ErrorCode.None ? UnconfirmedIn(partition, from: 0) : null;
            return truncated;
        }

        if (followed.Offset > partition.Log.LogEndOffset)
        {
            // A truncation failed after it had dropped records, so the fetch offset has not moved. Appending this response would leave a hole.
            return partition.TruncateAsFollower(partition.Log.LogEndOffset, followed.LeaderEpoch);
        }

        var records = data.Records.IsNull ? default : data.Records.Memory;
        return followed.UnconfirmedFrom is { } from ? Confirm(partition, followed, from, records, data) : Append(partition, followed, records, data);
    }

    /// <summary>
    /// Handles a fetch offset that is out of the leader's range. Truncates the log if the leader's log ends earlier, as after an unclean election. Otherwise
    /// returns null: the leader's log then starts later, see <see cref="AlignStart"/>.
    /// </summary>
    public static ErrorCode? AlignEnd(Partition partition, FollowedPartition followed, long leaderEnd) =>
        leaderEnd < partition.Log.LogEndOffset ? partition.TruncateAsFollower(leaderEnd, followed.LeaderEpoch) : null;

    /// <summary>Starts over at the leader's log start offset, if the records before that were deleted while this follower was away.</summary>
    public static ErrorCode AlignStart(Partition partition, FollowedPartition followed, long leaderStart)
    {
        if (followed.UnconfirmedFrom < leaderStart)
        {
            // The rest may be committed, so it is compared and not dropped.
            followed.UnconfirmedFrom = leaderStart;
        }

        // Without its flush, the follower would ask for the deleted offset again.
        return leaderStart > partition.Log.LogEndOffset ? partition.StartOverAsFollower(leaderStart, followed.LeaderEpoch)
            : followed.NeedsFlush ? RepeatFlush(partition, followed)
            : ErrorCode.None;
    }

    /// <summary>Moves the fetch position after the log has changed.</summary>
    public static void Proceed(FetchPlan plan, Partition partition, FollowedPartition followed)
    {
        followed.UnconfirmedFrom = followed.UnconfirmedFrom is { } from ? UnconfirmedIn(partition, from) : null;
        long end = followed.NeedsFlush ? Durability.EndOf(partition) : partition.Log.LogEndOffset;
        plan.Move(followed, followed.UnconfirmedFrom ?? end, partition.Log.Epochs.EpochOf(end - 1), partition.Log.LogStartOffset);
        if (followed.NeedsHighWatermark)
        {
            followed.NeedsHighWatermark = false;
            plan.Reopen();
        }
    }

    private static ErrorCode RepeatFlush(Partition partition, FollowedPartition followed)
    {
        var error = partition.Log.Flush();
        followed.NeedsFlush = error != ErrorCode.None;
        followed.HasInheritedUnflushed &= followed.NeedsFlush;
        return error;
    }

    private static ErrorCode Append(Partition partition, FollowedPartition followed, ReadOnlyMemory<byte> records, FetchResponse.PartitionData data)
    {
        long? start = FirstOffsetBefore(partition, records, data.LogStartOffset) ?? EndIfUnverifiable(partition, followed, data.LogStartOffset);
        var error = start is null ? ErrorCode.None : partition.StartOverAsFollower(start.Value, followed.LeaderEpoch);
        error = error != ErrorCode.None ? error : partition.AppendAsFollower(records, followed.LeaderEpoch, data.HighWatermark, data.LogStartOffset);
        followed.NeedsFlush = error == ErrorCode.KafkaStorageError && partition.Log.LogEndOffset > followed.Offset;
        return error;
    }

    /// <summary>
    /// Messages of formats v0 and v1 have no epoch that would let the leader detect that the logs have diverged. Returns the first of them that is not known to
    /// be committed, or null if the log does not end with such messages.
    /// </summary>
    private static long? UnconfirmedIn(Partition partition, long from)
    {
        from = Math.Max(from, Math.Max(partition.HighWatermark, partition.Log.LogStartOffset));
        return from < partition.Log.LogEndOffset && LastEpochIn(partition) < 0 ? from : null;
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
            error = partition.TruncateAsFollower(end, followed.LeaderEpoch);
            error = error != ErrorCode.None ? error : Append(partition, followed, records[shared..], data);
            end = partition.Log.LogEndOffset;
        }
        else
        {
            error = partition.AppendAsFollower(default, followed.LeaderEpoch, Math.Min(data.HighWatermark, end), data.LogStartOffset);
        }

        // After an error, the same offset is fetched again.
        followed.UnconfirmedFrom = error == ErrorCode.None ? end : from;
        return error;
    }

    /// <summary>
    /// DeleteRecords can leave the start of the leader's log within a batch. A follower whose log ends there gets the whole batch, so its log has to begin with
    /// the batch. Returns the batch's base offset, or null if the log and the records fit together.
    /// </summary>
    private static long? FirstOffsetBefore(Partition partition, ReadOnlyMemory<byte> records, long leaderStart)
    {
        long end = partition.Log.LogEndOffset;
        return Math.Max(partition.Log.LogStartOffset, leaderStart) >= end && FetchedBatches.OffsetsOfFirst(records) is var (first, last) && first < end && last >= end
            ? first
            : null;
    }

    /// <summary>
    /// A leader that has deleted every offset in this log cannot tell where the two diverged. The records are dropped either way, but the sequences and open
    /// transactions of those that were never committed must not remain. Returns the end of the log if it may have such records, otherwise null.
    /// </summary>
    private static long? EndIfUnverifiable(Partition partition, FollowedPartition followed, long leaderStart)
    {
        long end = partition.Log.LogEndOffset;
        return leaderStart >= end && Math.Max(partition.HighWatermark, partition.Log.LogStartOffset) < end && LastEpochIn(partition) != followed.LeaderEpoch ? end : null;
    }

    /// <summary>An epoch that began without records does not count: the leader need not know it.</summary>
    private static int LastEpochIn(Partition partition) => partition.Log.Epochs.EpochOf(partition.Log.LogEndOffset - 1);
}
