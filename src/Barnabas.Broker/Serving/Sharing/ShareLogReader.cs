using Barnabas.Broker.Partitions;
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

    /// <summary>A remote read checks all its batches, and a delivery usually takes far fewer than the fetch allows.</summary>
    private const int MaxRemoteBytes = 1024 * 1024;

    private const int LegacyAttributesOffset = RecordBatchHeader.MagicOffset + 1, CodecMask = 7;

    /// <summary>
    /// Fills <paramref name="batches"/> with the whole batches that the plan needs and that fit, and returns their range, which the caller disposes.
    /// The range is null if there are no such batches, or if they are not there yet.
    /// </summary>
    /// <exception cref="Storage.Disk.DiskWaitException">The headers are not in memory, and this thread must not wait for the disk.</exception>
    public static PartitionRead Read(Partition partition, in ReadPlan plan, ReadBounds bounds, List<LogBatch> batches)
    {
        var (first, last, _) = plan.Delivery!.Value;
        if (first < partition.Log.LocalLogStartOffset)
        {
            bounds = bounds with { MaxBytes = Math.Min(bounds.MaxBytes, MaxRemoteBytes) };
        }

        while (true)
        {
            var read = RecordReader.Read(partition, bounds);
            if (read.Records is not { } records)
            {
                // If retention has passed the offset, the share partition follows and wakes the fetch.
                return read.Error == ErrorCode.OffsetOutOfRange ? default : read;
            }

            bool isKept = false;
            try
            {
                bool hasTransactions = Scan(records, first, last, [], batches);
                if (batches.Count == 0)
                {
                    return default;
                }

                // The range is as long as the fetch allows, and may hold far more aborted transactions than this delivery.
                records = RecordReader.Narrow(records, 0, batches[^1].EndPosition);
                read = read with { Records = records };
                IReadOnlyList<AbortedTransaction>? aborted = [];
                var error = plan.SkipsAborted && hasTransactions ? RecordReader.ReadAborted(partition, first, read, out aborted) : ErrorCode.None;
                if (error != ErrorCode.None)
                {
                    return new PartitionRead { Error = error };
                }

                // Null means that the segment has been compacted or deleted.
                if (aborted is not null)
                {
                    if (aborted.Count > 0)
                    {
                        Scan(records, first, last, aborted, batches);
                    }

                    isKept = true;
                    return read;
                }
            }
            catch (IOException)
            {
                return new PartitionRead { Error = ErrorCode.KafkaStorageError };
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

        // A range ends with its segment. There is no point in waiting if another one follows, if it is remote, or if the read fails.
        return read.ErrorCode != ErrorCode.None || read.IsInClosedSegment ? enough : read.Length;
    }

    /// <summary>Returns whether any of the batches belongs to a transaction.</summary>
    private static bool Scan(FileRegionSource records, long first, long last, IReadOnlyList<AbortedTransaction> aborted, List<LogBatch> batches)
    {
        batches.Clear();
        bool hasTransactions = false;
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
                break;
            }

            // A compressed message set of the old formats does not say where it begins.
            long begins = frame.IsLegacy && (bytes[LegacyAttributesOffset] & CodecMask) != 0 ? next : frame.BaseOffset;
            if (begins > last && batches.Count > 0)
            {
                break;
            }

            position += (int)frame.Size;
            hasTransactions |= !frame.IsLegacy && new RecordBatchHeader(bytes).Attributes.IsTransactional;
            batches.Add(new(begins, frame.LastOffset, !frame.IsLegacy && IsAborted(new(bytes), aborted), position));
            next = frame.LastOffset + 1;
            wanted = frame.Size >= LargeBatch ? BatchFrame.HeaderSize : BufferSize;
        }

        return hasTransactions;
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
