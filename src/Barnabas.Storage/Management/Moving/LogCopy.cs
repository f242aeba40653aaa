using System.Buffers;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management.Moving;

/// <summary>
/// Copies one log to another until they are equal. Meanwhile the original may grow, and lose records at both ends, and the copy follows it. Stateless.
/// </summary>
internal static class LogCopy
{
    /// <summary>Copies the next batches. Returns their size in bytes; 0 if there was nothing to copy.</summary>
    public static (ErrorCode Error, int Bytes) Next(PartitionLog from, PartitionLog to, int maxBytes)
    {
        // A copy that was loaded from disk does not know yet whether the offsets below its segments are remote or deleted.
        to.UpdateConfig(from.Config);
        int truncations = from.Truncations;
        ErrorCode error = StartOverIfCompacted(from, to);
        for (bool isAligned = false; error == ErrorCode.None && !isAligned;)
        {
            (error, isAligned) = Align(from, to);
        }

        if (error != ErrorCode.None)
        {
            return (error, 0);
        }

        (error, IMemoryOwner<byte>? memory, int length) = from.ReadToMemory(to.LogEndOffset, maxBytes, minOneMessage: true, long.MaxValue);
        if (error == ErrorCode.OffsetMovedToTieredStorage)
        {
            error = SkipRemoteRecords(from, to);
            return error == ErrorCode.None ? Next(from, to, maxBytes) : (error, 0);
        }

        using (memory)
        {
            // After a truncation, these batches may not continue those of the copy. The next call aligns it again.
            if (error != ErrorCode.None || length == 0 || from.Truncations != truncations)
            {
                return (error, 0);
            }

            ReadOnlyMemory<byte> batches = memory!.Memory[..length];
            Alignment alignment = Decide(to, OutlineOf(from, to) with { NextBatch = FetchedBatches.OffsetsOfFirst(batches) });
            error = Apply(alignment, to);
            if (error == ErrorCode.None && alignment.Step == Alignment.Steps.Cut && to.LogEndOffset < alignment.Offset)
            {
                // A cut may drop more than it was asked to. These batches would then leave a hole.
                return Next(from, to, maxBytes);
            }

            // The copy counts only when it takes over, and is flushed then.
            AppendResult appended = error == ErrorCode.None
                ? to.AppendUnflushedAsFollower(batches, from.ArrivalOf(to.LogEndOffset))
                : AppendResult.Failed(error, "");
            return (appended.ErrorCode, appended.SizeInBytes);
        }
    }

    /// <summary>
    /// Empties a copy whose original may have been compacted since the copy began, such as while the copy's disk was offline.
    /// The copy could otherwise keep a record whose tombstone or abort marker the original no longer has.
    /// </summary>
    private static ErrorCode StartOverIfCompacted(PartitionLog from, PartitionLog to)
    {
        int compactions = from.Relocation.Compactions;
        bool isOutdated = to.Relocation.CompactionsOfOriginal is { } seen ? seen != compactions : from.Config.IsCompacted || from.CleanedUpTo > 0;
        ErrorCode error = isOutdated && to.LogEndOffset > to.LocalLogStartOffset ? to.TruncateFullyAndStartAt(from.LogStartOffset) : ErrorCode.None;
        if (error == ErrorCode.None)
        {
            to.Relocation.CompactionsOfOriginal = compactions;
        }

        return error;
    }

    /// <summary>Makes the copy begin where the original's segments do. The original has the epochs and producers up to there, so no store is needed.</summary>
    private static ErrorCode SkipRemoteRecords(PartitionLog from, PartitionLog to)
    {
        if (from.Relocation.StateAtLocalStart() is not { } point)
        {
            // A cut or a restart of the original has to be finished first.
            return from.Flusher.IsDue ? from.Flush() : ErrorCode.None;
        }

        return to.Tiering.Restart(point);
    }

    /// <summary>Takes one step. The original may have been truncated and grown again: its newer records then have a later epoch (KIP-101).</summary>
    private static (ErrorCode Error, bool IsAligned) Align(PartitionLog from, PartitionLog to)
    {
        Alignment alignment = Decide(to, OutlineOf(from, to));
        if (alignment.Step is Alignment.Steps.Cut or Alignment.Steps.Reset)
        {
            return (Apply(alignment, to), false);
        }

        long end = to.LogEndOffset;
        int last = to.Epochs.EpochOf(end - 1);
        int latest = from.Epochs.LatestEpoch;
        if (last < 0 || latest < 0)
        {
            return (CompareLastBatch(from, to), true);
        }

        (ErrorCode error, bool isHidden) = LogComparison.IsHiddenByGap(from, end, last);
        if (error != ErrorCode.None || isHidden)
        {
            return (isHidden ? to.TruncateFullyAndStartAt(from.LogStartOffset) : error, true);
        }

        EpochEndOffset shared = last > latest ? new(latest, from.LogEndOffset) : from.OffsetForLeaderEpoch(last);
        if (shared.EndOffset < 0 || (last == shared.Epoch && end <= shared.EndOffset))
        {
            // The original may have lost the epoch since its latest epoch was read. If so, read it again.
            return (ErrorCode.None, shared.EndOffset >= 0);
        }

        long divergence = Alignment.DivergenceOf(to, shared.Epoch, shared.EndOffset);
        return (Apply(Decide(to, OutlineOf(from, to) with { Divergence = divergence }), to), false);
    }

    /// <summary>Nothing in a copy counts as committed, because the original may be truncated after an unclean election.</summary>
    private static Alignment Decide(PartitionLog copy, in Alignment.Other original) => Alignment.Decide(Alignment.Own.Of(copy, committed: -1), original);

    private static Alignment.Other OutlineOf(PartitionLog original, PartitionLog copy) =>
        new(original.LogStartOffset, original.Epochs.EpochOf(copy.LogEndOffset)) { End = original.LogEndOffset };

    private static ErrorCode Apply(Alignment alignment, PartitionLog copy) => alignment.Step switch
    {
        Alignment.Steps.Cut => copy.TruncateBeforeBatchAt(alignment.Offset),
        Alignment.Steps.Reset => copy.TruncateFullyAndStartAt(alignment.Offset),
        _ => ErrorCode.None,
    };

    /// <summary>Messages of formats v0 and v1 have no epochs. The copy starts over unless the original still has its last batch.</summary>
    private static ErrorCode CompareLastBatch(PartitionLog from, PartitionLog to)
    {
        long last = to.LogEndOffset - 1;
        if (last < to.LocalLogStartOffset)
        {
            return ErrorCode.None;
        }

        (ErrorCode error, IMemoryOwner<byte>? memory, int length) = to.ReadToMemory(last, 1, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            if (error != ErrorCode.None)
            {
                return error;
            }

            (error, int shared, _) = LogComparison.SharedWith(from, last, length == 0 ? [] : memory!.Memory.Span[..length]);
            bool isGone = error is ErrorCode.OffsetOutOfRange or ErrorCode.OffsetMovedToTieredStorage;
            return isGone || (error == ErrorCode.None && shared == 0) ? to.TruncateFullyAndStartAt(from.LogStartOffset) : error;
        }
    }
}
