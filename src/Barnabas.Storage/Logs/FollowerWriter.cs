using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Writes what a follower has fetched, and rolls between its batches as often as needed. The leader's segments may be larger than this log's, for example after
/// <c>segment.bytes</c> was lowered, so a batch that exceeds a segment gets one to itself. Called under the append lock.
/// </summary>
internal sealed class FollowerWriter(LogState state, LogWriter writer)
{
    /// <summary>
    /// Appends checked batches. If the disk fills up after the first write, the result covers the batches up to there, and the next append reports the failure.
    /// </summary>
    public AppendResult Append(ReadOnlyMemory<byte> batches, Arrival? arrival = null)
    {
        if (!writer.TryCheckOffsets(batches.Span, out long first, out _, out AppendResult result))
        {
            return result;
        }

        for (int written = 0; written < batches.Length;)
        {
            (int length, long lastOffset, long rollAt) = NextWrite(batches.Span[written..]);
            AppendResult part = writer.Write(batches.Slice(written, length), rollAt, lastOffset, copied: arrival);
            if (part.ErrorCode != ErrorCode.None)
            {
                return written == 0 || state.IsFailed ? part : result;
            }

            written += length;
            result = part with { BaseOffset = first, SizeInBytes = written };
        }

        return result;
    }

    /// <summary>Takes the batches that fit into the active segment or, if the first does not, into a new one.</summary>
    private (int Length, long LastOffset, long RollAt) NextWrite(ReadOnlySpan<byte> batches)
    {
        _ = BatchFrame.TryParse(batches, out BatchFrame frame);
        LogSegment active = state.Segments.Active;
        long limit = state.Config.SegmentBytes;
        bool canHold = active.CanHold(frame.LastOffset);
        bool fits = canHold && active.Size + frame.Size <= limit;

        // Roll at the log end even if compaction has left a gap, which leaves room for the records
        // inside a compressed message of format 0 or 1, whose frame has only the last offset.
        long rollAt = canHold ? state.LogEndOffset : Math.Max(state.LogEndOffset, frame.IsLegacy ? frame.LastOffset - int.MaxValue : frame.BaseOffset);
        (long room, long baseOffset) = fits ? (limit - active.Size, active.BaseOffset) : (limit, rollAt);
        int length = 0;
        long lastOffset;
        do
        {
            length += (int)frame.Size;
            lastOffset = frame.LastOffset;
        }
        while (BatchFrame.TryParse(batches[length..], out frame) && length + frame.Size <= room && OffsetIndex.IsRelative(frame.LastOffset, baseOffset));

        return (length, lastOffset, rollAt);
    }
}
