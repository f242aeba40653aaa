using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Sharing;

/// <summary>Finds the batches for a delivery. It reads their headers and leaves the records in the file. Stateless.</summary>
internal static class ShareLogReader
{
    /// <summary>Small batches are stepped over a buffer at a time; after a large one only the next header is read.</summary>
    private const int BufferSize = 16 * 1024, LargeBatch = BufferSize / 4;

    /// <summary>
    /// Fills <paramref name="batches"/> with the whole batches that the plan needs and that fit, and returns their file range, which the caller disposes.
    /// The range is null if there are no such batches.
    /// </summary>
    /// <exception cref="Storage.Disk.DiskWaitException">The headers are not in memory, and this thread must not wait for the disk.</exception>
    public static (ErrorCode Error, FileRecords? Records) Read(PartitionLog log, in ReadPlan plan, int maxBytes, bool atLeastOneBatch, List<LogBatch> batches)
    {
        var (first, last, _) = plan.Delivery!.Value;
        while (true)
        {
            batches.Clear();
            var read = log.Read(first, maxBytes, atLeastOneBatch, plan.ReadableEnd);
            if (read.Records is not { } records)
            {
                // If retention has passed the offset, the share partition follows and wakes the fetch.
                return (read.ErrorCode == ErrorCode.OffsetOutOfRange ? ErrorCode.None : read.ErrorCode, null);
            }

            bool isKept = false;
            try
            {
                IReadOnlyList<AbortedTransaction>? aborted = [];
                var error = plan.SkipsAborted ? log.ReadAbortedTransactions(first, records, out aborted) : ErrorCode.None;
                if (error != ErrorCode.None)
                {
                    return (error, null);
                }

                // Null means that compaction has replaced the segment.
                if (aborted is not null)
                {
                    Scan(records, first, last, aborted, batches);
                    isKept = batches.Count > 0;
                    return (ErrorCode.None, isKept ? records : null);
                }
            }
            catch (IOException)
            {
                return (ErrorCode.KafkaStorageError, null);
            }
            finally
            {
                if (!isKept)
                {
                    records.Dispose();
                }
            }
        }
    }

    /// <summary>Returns how many bytes there are to deliver, up to about <paramref name="enough"/>.</summary>
    public static int Measure(PartitionLog log, in ReadPlan plan, int enough)
    {
        var read = log.Read(plan.Delivery!.Value.First, enough, minOneMessage: false, plan.ReadableEnd);
        using var records = read.Records;

        // A range ends with its segment. There is no point in waiting if another one follows, or if the read fails.
        return read.ErrorCode != ErrorCode.None || (records is not null && records.SegmentBaseOffset < log.ActiveSegmentBaseOffset) ? enough : read.Length;
    }

    private static void Scan(FileRecords records, long first, long last, IReadOnlyList<AbortedTransaction> aborted, List<LogBatch> batches)
    {
        Span<byte> buffer = stackalloc byte[BufferSize];
        int position = 0, bufferStart = 0, buffered = 0, wanted = BatchFrame.HeaderSize;
        for (long next = first; next <= last && position < records.Length;)
        {
            if (position + BatchFrame.HeaderSize > bufferStart + buffered)
            {
                (bufferStart, buffered) = (position, records.Read(position, buffer[..wanted]));
            }

            var bytes = buffer[(position - bufferStart)..buffered];
            if (!BatchFrame.TryParse(bytes, out var frame) || position + frame.Size > records.Length)
            {
                return;
            }

            // A compressed message set of the old formats does not say where it begins.
            long begins = frame.IsLegacy ? next : frame.BaseOffset;
            if (begins > last && batches.Count > 0)
            {
                return;
            }

            position += (int)frame.Size;
            batches.Add(new(begins, frame.LastOffset, !frame.IsLegacy && IsAborted(new(bytes), aborted), position));
            next = frame.LastOffset + 1;
            wanted = frame.Size >= LargeBatch ? BatchFrame.HeaderSize : BufferSize;
        }
    }

    private static bool IsAborted(RecordBatchHeader header, IReadOnlyList<AbortedTransaction> aborted)
    {
        for (int i = 0; i < aborted.Count && header.Attributes is { IsTransactional: true, IsControl: false }; i++)
        {
            if (aborted[i].ProducerId == header.ProducerId && aborted[i].FirstOffset <= header.LastOffset && header.BaseOffset <= aborted[i].LastOffset)
            {
                return true;
            }
        }

        return false;
    }
}
