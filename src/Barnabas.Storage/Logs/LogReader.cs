using System.Buffers;
using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>Finds ranges of records in the segments of a log. Stateless: works on one immutable segment set, on any thread.</summary>
internal static class LogReader
{
    /// <inheritdoc cref="PartitionLog.Read"/>
    public static LogReadResult Read(
        LogState log, long offset, int maxBytes, bool minOneMessage, long maxOffsetExclusive, bool passesStart = false, bool checksHeader = false)
    {
        if (log.IsFailed)
        {
            return Nothing(log, ErrorCode.KafkaStorageError);
        }

        long end = log.LogEndOffset;
        if (offset > end)
        {
            return Nothing(log, ErrorCode.OffsetOutOfRange);
        }

        // Take the segments first. Retention moves the start before it replaces them, so the offset cannot be below the first one.
        SegmentSet segments = log.Segments;
        if (offset < log.LocalStart && !(passesStart && offset >= segments.First.BaseOffset))
        {
            return BelowLocalStart(log, offset);
        }

        if (offset == end || offset >= maxOffsetExclusive || (maxBytes <= 0 && !minOneMessage))
        {
            return Nothing(log, ErrorCode.None);
        }

        try
        {
            return Read(log, segments, offset, maxBytes, minOneMessage, maxOffsetExclusive, checksHeader);
        }
        catch (IOException exception)
        {
            log.Fail(exception);
            return Nothing(log, ErrorCode.KafkaStorageError);
        }
        catch (InvalidRecordsException exception)
        {
            return Nothing(log, log.Report(exception));
        }
    }

    /// <summary>
    /// Returns the batches from <paramref name="offset"/> on, up to <paramref name="maxOffset"/> (exclusive) and about <paramref name="maxBytes"/>. The caller
    /// has checked that the offset is within the log.
    /// </summary>
    private static LogReadResult Read(
        LogState log, SegmentSet segments, long offset, int maxBytes, bool minOneMessage, long maxOffset, bool checksHeader)
    {
        for (int i = Math.Max(segments.Floor(offset), 0); i < segments.Count; i++)
        {
            LogSegment segment = segments[i];
            if (segment.BaseOffset >= maxOffset)
            {
                break;
            }

            if (!segment.Log.TryAcquire(out IDiskFile file))
            {
                // The segment was deleted after the set was read: by retention, by a truncation that the caller will notice, or by compaction, which replaced it.
                SegmentSet now = log.Segments;
                return offset < log.LocalStart ? BelowLocalStart(log, offset)
                    : now != segments ? Read(log, now, offset, maxBytes, minOneMessage, maxOffset, checksHeader)
                    : Nothing(log, ErrorCode.None);
            }

            bool keep = false;
            try
            {
                int end = Math.Min(End(log, segments, i, maxOffset, file), UncheckedRecords.IntactEnd(log, segment, file, offset, maxBytes));
                if (checksHeader ? segment.TryFind(offset, file, end, out SegmentPosition found) : TryFind(segment, offset, file, end, out found))
                {
                    if (found.LastOffset + 1 == log.LogEndOffset)
                    {
                        segment.Recent ??= new();
                    }

                    int limit = minOneMessage ? Math.Max(maxBytes, found.Size) : maxBytes;
                    int length = Math.Min(end - found.Position, limit);
                    keep = length > 0;
                    return new LogReadResult
                    {
                        Records = keep ? new FileRecords(segment.Log, file, segment.BaseOffset, found.Position, length, log) : null,
                        FirstEntryIncomplete = limit < found.Size,
                        IsInClosedSegment = keep && i + 1 < segments.Count,
                        LogStartOffset = log.LogStartOffset,
                        LogEndOffset = log.LogEndOffset,
                    };
                }

                if (found.Position < end)
                {
                    // Do not go on to the next segment: the reader would silently miss the batches here.
                    throw new InvalidRecordsException($"{segment.Log.Path} has no whole batch at position {found.Position}.", ErrorCode.CorruptMessage);
                }
            }
            finally
            {
                if (!keep)
                {
                    segment.Log.Release();
                }
            }
        }

        return Nothing(log, ErrorCode.None);
    }

    public static LogReadResult Nothing(LogState log, ErrorCode error) =>
        new() { ErrorCode = error, LogStartOffset = log.LogStartOffset, LogEndOffset = log.LogEndOffset };

    /// <summary>The aborted transactions that affect a range starting at <paramref name="fetchOffset"/>, or null if its segment is no longer in the set.</summary>
    public static List<AbortedTransaction>? AbortedTransactions(SegmentSet segments, long fetchOffset, FileRecords records, long logEndOffset)
    {
        var aborted = new List<AbortedTransaction>();
        int index = segments.Floor(records.SegmentBaseOffset);
        if (index < 0 || !records.IsOf(segments[index].Log))
        {
            return null;
        }

        long upperBound = UpperBound(segments, index, records.Position + records.Length, logEndOffset);
        segments.Aborts.Collect(index, fetchOffset, upperBound, aborted);
        return aborted;
    }

    /// <inheritdoc cref="LogTiering.CollectAbortedTransactions"/>
    public static ErrorCode CollectAborted(LogState log, long fetchOffset, long upperBound, long searchedUpTo, List<AbortedTransaction> aborted)
    {
        var found = new List<AbortedTransaction>();
        SegmentSet segments;
        do
        {
            found.Clear();
            segments = log.Segments;
            if (Math.Max(searchedUpTo, log.LogStartOffset) < log.LocalStart)
            {
                return ErrorCode.OffsetMovedToTieredStorage;
            }

            ErrorCode error = log.Guarded(() =>
            {
                int first = Math.Max(segments.Floor(searchedUpTo), 0);
                segments.Aborts.Collect(first, Math.Max(fetchOffset, searchedUpTo), upperBound, found);
            });

            // The index of a segment that was closed or deleted in the meantime looks empty.
            if (error != ErrorCode.None || log.IsClosed)
            {
                return error != ErrorCode.None ? error : ErrorCode.NotLeaderOrFollower;
            }
        }
        while (log.Segments != segments);

        aborted.AddRange(found);
        return ErrorCode.None;
    }

    private static LogReadResult BelowLocalStart(LogState log, long offset) =>
        Nothing(log, offset < log.LogStartOffset ? ErrorCode.OffsetOutOfRange : ErrorCode.OffsetMovedToTieredStorage);

    /// <summary>The position in a segment after the last batch below <paramref name="maxOffset"/>.</summary>
    private static int End(LogState log, SegmentSet segments, int index, long maxOffset, IDiskFile file)
    {
        LogSegment segment = segments[index];

        // Read the size before the end offset. The writer publishes them in the opposite order, so all bytes below this size are below that offset.
        int size = segment.Size;
        bool whole = index + 1 < segments.Count ? segments[index + 1].BaseOffset <= maxOffset : log.LogEndOffset <= maxOffset;
        return whole || !TryFind(segment, maxOffset, file, size, out SegmentPosition bound) ? size : bound.Position;
    }

    private static bool TryFind(LogSegment segment, long offset, IDiskFile file, int end, out SegmentPosition found) =>
        (segment.Recent is { } recent && recent.TryFind(offset, end, out found)) || segment.TryFind(offset, file, end, out found);

    /// <summary>An offset at or above every offset in the range, taken from the index.</summary>
    private static long UpperBound(SegmentSet segments, int index, long end, long logEndOffset) =>
        segments[index].OffsetIndex.UpperBound(end) is { } offset ? offset
            : index + 1 < segments.Count ? segments[index + 1].BaseOffset : logEndOffset;

    /// <summary>Copies the whole batches of a range into pooled memory, which the caller disposes.</summary>
    public static (ErrorCode Error, IMemoryOwner<byte>? Memory, int Length) ReadToMemory(
        LogState log, long offset, int maxBytes, bool minOneMessage, long maxOffsetExclusive, bool passesStart = false)
    {
        // A damaged first header would leave no whole batch, which callers take for the end of the records.
        LogReadResult read = Read(log, offset, maxBytes, minOneMessage, maxOffsetExclusive, passesStart, checksHeader: true);
        if (read.Records is not { } records)
        {
            return (read.ErrorCode, null, 0);
        }

        using (records)
        {
            IMemoryOwner<byte> memory = SharedArrays.RentMemory(records.Length);
            try
            {
                int length = records.Read(0, memory.Memory.Span[..records.Length]);
                return (ErrorCode.None, memory, WholeBatches(memory.Memory.Span[..length]));
            }
            catch
            {
                memory.Dispose();
                throw;
            }
        }
    }

    private static int WholeBatches(ReadOnlySpan<byte> bytes)
    {
        int position = 0;
        while (BatchFrame.TryParse(bytes[position..], out BatchFrame frame) && position + frame.Size <= bytes.Length)
        {
            position += (int)frame.Size;
        }

        return position;
    }
}
