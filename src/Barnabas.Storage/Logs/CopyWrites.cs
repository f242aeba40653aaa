using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Logs;

/// <summary>
/// The leader's writes to a log that is a copy of another (<c>barnabas.mirror</c>). Any other write would take an offset that belongs
/// to a record of the source. Called under the append lock.
/// </summary>
internal sealed class CopyWrites(LogState state, LogWriter writer, FollowerWriter follower)
{
    /// <summary>Appends checked batches at their offsets. Whether that succeeds or they do not fit, the last offset is the log's.</summary>
    public AppendResult Append(ReadOnlyMemory<byte> batches, uint settingId, long expectedEnd, int leaderEpoch, Arrival? arrival)
    {
        if (state.Config.MirrorId != settingId)
        {
            return AppendResult.Failed(
                ErrorCode.PolicyViolation, $"{state.TopicPartition} is no copy of that source: see the topic's {MirrorSetting.Key}.");
        }

        long end = state.LogEndOffset;
        if (expectedEnd != end && !(batches.IsEmpty && expectedEnd == CopyEnvelope.AnyEnd))
        {
            string reason = $"{state.TopicPartition} ends at {end}, not at {expectedEnd}.";
            return AppendResult.Failed(ErrorCode.OffsetOutOfRange, reason) with { LastOffset = end - 1 };
        }

        if (batches.IsEmpty)
        {
            return new AppendResult { LastOffset = end - 1 };
        }

        if (!writer.TryCheckOffsets(batches.Span, out long first, out _, out AppendResult refusal))
        {
            return refusal with { LastOffset = end - 1 };
        }

        bool beginsEpochWithGap = first > end && state.Epochs.EpochOf(end - 1) != leaderEpoch;
        return beginsEpochWithGap ? AppendAfterMarker(batches, leaderEpoch, arrival) : follower.Append(batches, arrival);
    }

    /// <summary>Returns the outcome for a producer or a coordinator, whose batch is not written.</summary>
    public AppendResult Decline(ReadOnlyMemory<byte> batches, int leaderEpoch, AppendOrigin origin)
    {
        if (!new RecordBatchHeader(batches.Span).Attributes.IsControl)
        {
            return state.Config.IsHeldByRestore
                ? Defer(batches, leaderEpoch, origin)
                : AppendResult.Failed(
                    ErrorCode.PolicyViolation,
                    $"{state.TopicPartition} is a copy ({MirrorSetting.Key}), and takes no other records until `barnabas mirror` ends that.");
        }

        // A transaction that has records here needs its marker, so its coordinator retries until the copy has ended or is deleted.
        return state.FirstUnstableOffset >= 0
            ? AppendResult.Failed(ErrorCode.NotEnoughReplicas, $"{state.TopicPartition} became a copy during a transaction.")
            : new AppendResult { LeaderEpoch = leaderEpoch };
    }

    /// <summary>A restore ends soon, so producers get an error that every client retries, and that says that nothing was written.</summary>
    private AppendResult Defer(ReadOnlyMemory<byte> batches, int leaderEpoch, AppendOrigin origin)
    {
        // The restored topic knows no producers, so it would write the retry of a batch that this log already has.
        if (!writer.TryCheckProducers(batches, origin, out AppendResult checkedBatch) && checkedBatch.IsDuplicate)
        {
            return checkedBatch with { LeaderEpoch = leaderEpoch };
        }

        return AppendResult.Failed(
            ErrorCode.NotEnoughReplicas,
            $"{state.TopicPartition} is being restored from the backup, and takes no other records until the restore ends. If the restore "
            + $"was interrupted, finish it with `barnabas undo {state.TopicPartition.Topic} --config FILE`, or add --cancel.");
    }

    /// <summary>
    /// A leader's epoch begins at its log end, but followers see it begin with its first batch. If they differed, a follower that
    /// becomes the leader would let a third replica keep diverged records in the gap.
    /// </summary>
    private AppendResult AppendAfterMarker(ReadOnlyMemory<byte> batches, int leaderEpoch, Arrival? arrival)
    {
        byte[] marker = CopyEnvelope.Marker(state.LogEndOffset);
        RecordBatchStamp.SetPartitionLeaderEpoch(marker, leaderEpoch);
        AppendResult marked = follower.Append(marker);
        if (marked.ErrorCode != ErrorCode.None)
        {
            return marked;
        }

        AppendResult result = follower.Append(batches, arrival);
        return result.ErrorCode == ErrorCode.None || state.IsFailed ? result with { SizeInBytes = result.SizeInBytes + marker.Length } : marked;
    }
}
