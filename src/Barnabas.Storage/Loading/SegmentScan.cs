using Barnabas.Protocol.Records;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>Reads segments in order, checks their batches, and rebuilds indexes, epochs and producers from them. Changes no record file. For one load.</summary>
internal sealed class SegmentScan(ProducerStateManager producers, LeaderEpochCache epochs, ScanBuffer buffer, PartitionLogOptions options)
{
    /// <summary>Stops at the first batch that is incomplete or damaged, or that reaches <paramref name="limit"/>.</summary>
    /// <param name="segment">The segment.</param>
    /// <param name="limit">The offset at which the log has to end.</param>
    /// <param name="point">Where the scan begins, or null for the first batch.</param>
    public Result Run(LogSegment segment, long limit, ResumePoint? point)
    {
        int size = (int)Math.Min(segment.Log.Length, int.MaxValue);
        int lastIndexed = Begin(segment, point);
        if (size == 0)
        {
            return new(0, segment.BaseOffset, null);
        }

        using SegmentFile.Use log = segment.Log.Open();
        int valid = (int)(point?.Note.Bytes ?? 0);
        long next = point?.Note.Offset ?? segment.BaseOffset;
        var scanner = new SegmentScanner(log.File, valid, size, buffer);
        while (next < limit && scanner.MoveNext() && scanner.CheckBatch())
        {
            BatchFrame frame = scanner.Frame;

            // Check the offset separately: the CRC does not cover it, and the page that was lost may have held only the offset of this batch.
            if (frame.BaseOffset < next || !segment.CanHold(frame.LastOffset))
            {
                return new(valid, next, $"offset {frame.BaseOffset} cannot follow offset {next - 1} in the segment with base offset {segment.BaseOffset}");
            }

            if (frame.LastOffset >= limit)
            {
                break;
            }

            segment.Rebuild(frame, valid, ref lastIndexed, options.Config.IndexIntervalBytes);
            if (frame.Magic == RecordBatchHeader.CurrentMagic)
            {
                Replay(scanner.Batch, segment);
            }

            next = frame.LastOffset + 1;
            valid += (int)frame.Size;
        }

        return new(valid, next, scanner.Fault) { EndsInZeros = scanner.Fault is not null && IsReserved(log.File, valid, size) };
    }

    /// <summary>Leaves indexes, producers and epochs as a scan up to the point would. Returns the position in the last index entry.</summary>
    private int Begin(LogSegment segment, ResumePoint? point)
    {
        if (point is null)
        {
            segment.BeginRebuild();
            return 0;
        }

        producers.Import(point.Producers, point.Note.Offset);
        foreach (EpochEntry entry in point.Epochs.Where(entry => entry.Epoch > epochs.LatestEpoch))
        {
            epochs.Assign(entry.Epoch, entry.StartOffset);
        }

        return segment.ResumeRebuild(point.Files, point.MaxTimestamp);
    }

    /// <summary>
    /// Whether the segment ends in space that was reserved for records (<c>preallocate</c>) and never used, rather than in the first zeros of a batch that was
    /// cut off. Checks only the two ends of the space, which may be large.
    /// </summary>
    private bool IsReserved(IDiskFile file, int position, int end)
    {
        Span<byte> bytes = buffer.Bytes.AsSpan(0, Math.Min(buffer.Bytes.Length, end - position));
        return (bytes.Length >= BatchFrame.HeaderSize || end == options.Config.SegmentBytes)
            && !bytes[..file.Read(bytes, position)].ContainsAnyExcept((byte)0)
            && !bytes[..file.Read(bytes, end - bytes.Length)].ContainsAnyExcept((byte)0);
    }

    private void Replay(ReadOnlyMemory<byte> batch, LogSegment segment)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (producers.Apply(batch, out AbortedTransaction aborted))
        {
            segment.TransactionIndex.Append(aborted);
        }

        if (header.PartitionLeaderEpoch > epochs.LatestEpoch)
        {
            epochs.Assign(header.PartitionLeaderEpoch, header.BaseOffset);
        }
    }

    /// <param name="ValidBytes">The total size of the valid batches.</param>
    /// <param name="NextOffset">The offset after them.</param>
    /// <param name="Fault">What is wrong after them, or null if nothing is.</param>
    internal readonly record struct Result(int ValidBytes, long NextOffset, string? Fault)
    {
        /// <summary>Whether the fault is only that zeros follow.</summary>
        public bool EndsInZeros { get; init; }
    }
}
