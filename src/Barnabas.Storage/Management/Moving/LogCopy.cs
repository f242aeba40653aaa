using System.Buffers;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management.Moving;

/// <summary>
/// Copies one log to another until they are equal. Meanwhile the original may grow, and lose records at both ends, and the copy follows it. Stateless.
/// </summary>
internal static class LogCopy
{
    /// <summary>Copies the next batches. Returns their size in bytes; 0 if there was nothing to copy.</summary>
    public static (ErrorCode Error, int Bytes) Next(PartitionLog from, PartitionLog to, int maxBytes)
    {
        int truncations = from.Truncations;
        ErrorCode aligned = Align(from, to);
        if (aligned != ErrorCode.None)
        {
            return (aligned, 0);
        }

        (ErrorCode error, IMemoryOwner<byte>? memory, int length) = from.ReadToMemory(to.LogEndOffset, maxBytes, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            // After a truncation, these batches may not continue those of the copy. The next call aligns it again.
            if (error != ErrorCode.None || length == 0 || from.Truncations != truncations)
            {
                return (error, 0);
            }

            ReadOnlyMemory<byte> batches = memory!.Memory[..length];
            if (to.LogEndOffset <= from.LogStartOffset && FetchedBatches.OffsetsOfFirst(batches) is var (first, _) && first < to.LogEndOffset)
            {
                // DeleteRecords can leave the start of a log within a batch. The copy has to begin with the whole batch.
                error = to.TruncateFullyAndStartAt(first);
            }
            else if (BatchFrame.TryParse(batches.Span, out BatchFrame frame) && frame.BaseOffset < to.LogEndOffset)
            {
                // The copy ends inside a batch of the original. The records before that batch stay.
                error = to.TruncateTo(frame.BaseOffset);
            }

            AppendResult appended = error == ErrorCode.None ? to.AppendAsFollower(batches) : AppendResult.Failed(error, "");
            return (appended.ErrorCode, appended.SizeInBytes);
        }
    }

    /// <summary>
    /// Removes records from the copy that the original no longer has. The original may have been truncated and grown again: its newer records then have a later
    /// epoch (KIP-101).
    /// </summary>
    private static ErrorCode Align(PartitionLog from, PartitionLog to)
    {
        ErrorCode error = to.CutAtAnyGap();
        while (error == ErrorCode.None)
        {
            long end = to.LogEndOffset;
            int last = to.Epochs.EpochOf(end - 1);
            int latest = from.Epochs.LatestEpoch;

            // If the original has deleted all of the copy's records, only a shared epoch shows that the copy's producers are those of the original.
            if (end < from.LogStartOffset || (end == from.LogStartOffset && end > to.LogStartOffset && last != from.Epochs.EpochOf(end)))
            {
                return to.TruncateFullyAndStartAt(from.LogStartOffset);
            }

            if (last < 0 || latest < 0)
            {
                return AlignWithoutEpochs(from, to);
            }

            (error, bool isHidden) = LogComparison.IsHiddenByGap(from, end, last);
            if (error != ErrorCode.None || isHidden)
            {
                return isHidden ? to.TruncateFullyAndStartAt(from.LogStartOffset) : error;
            }

            EpochEndOffset shared = last > latest ? new(latest, from.LogEndOffset) : from.OffsetForLeaderEpoch(last);
            if (last == shared.Epoch && end <= shared.EndOffset)
            {
                return ErrorCode.None;
            }

            EpochEndOffset own = to.OffsetForLeaderEpoch(shared.Epoch);

            // The original may have lost the epoch since its latest epoch was read. If so, read it again.
            error = shared.EndOffset < 0 ? ErrorCode.None : to.TruncateTo(own.Epoch < 0 ? shared.EndOffset : Math.Min(own.EndOffset, shared.EndOffset));
        }

        return error;
    }

    /// <summary>Messages of formats v0 and v1 have no epochs. The copy starts over unless the original still has its last batch.</summary>
    private static ErrorCode AlignWithoutEpochs(PartitionLog from, PartitionLog to)
    {
        ErrorCode error = to.LogEndOffset > from.LogEndOffset ? to.TruncateTo(from.LogEndOffset) : ErrorCode.None;
        long last = to.LogEndOffset - 1;
        if (error != ErrorCode.None || last < to.LogStartOffset)
        {
            return error;
        }

        (error, IMemoryOwner<byte>? memory, int length) = to.ReadToMemory(last, 1, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            if (error != ErrorCode.None)
            {
                return error;
            }

            (error, int shared, _) = LogComparison.SharedWith(from, last, length == 0 ? [] : memory!.Memory.Span[..length]);
            return error == ErrorCode.OffsetOutOfRange || (error == ErrorCode.None && shared == 0) ? to.TruncateFullyAndStartAt(from.LogStartOffset) : error;
        }
    }
}
