using System.Buffers;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// The reads and writes of one compaction: collects the last offset of every key in the dirty range, then rewrites the segments without the records that a
/// later one replaces. Does not change the log itself. For one run by one thread, concurrent with appends and reads.
/// </summary>
internal sealed class CompactionRun(LogState state, SegmentSet segments, DirtyRange dirty, CompactionOptions options, CancellationToken stopped)
{
    private readonly ScanBuffer _buffer = new();
    private readonly StorageContext _context = state.Context;

    /// <summary>Fills the key table from the dirty range, or from as much of it as the table can hold.</summary>
    public void ReadKeys(KeyOffsets keys)
    {
        var transactions = new TransactionTracker(AbortedFrom(dirty.Start));
        for (int i = Math.Max(segments.Floor(dirty.Start), 0); segments[i].BaseOffset < dirty.End && !keys.IsFull; i++)
        {
            Read(segments[i], (batch, frame) =>
            {
                if (frame.LastOffset >= dirty.Start && !keys.IsFull)
                {
                    try
                    {
                        AddKeys(Converted(batch, frame), keys, transactions);
                    }
                    catch (InvalidRecordsException faulty)
                    {
                        _context.Report(new LogEvent.FaultyBatchKept(state.TopicPartition, frame.LastOffset, faulty.Message));
                    }

                    keys.End = frame.LastOffset + 1;
                }
            });
            if (!keys.IsFull)
            {
                keys.End = segments[i + 1].BaseOffset;
            }
        }
    }

    /// <summary>Creates a filter for one pass over all segments, starting with the first.</summary>
    public BatchFilter FilterBy(KeyOffsets keys, IReadOnlyDictionary<long, ProducerLastBatch> producers) => new(
        keys, dirty.End, new TransactionTracker(AbortedFrom(segments.First.BaseOffset)), producers, _context.Batches, _context.Now, state.Config.DeleteRetentionMs)
    {
        CleanEnd = Math.Min(dirty.Start, state.Hold.CleanEnd),
        ExpiryLimitMs = state.Hold.ExpiryLimitMs,
        MayExpire = options.MayExpire(state.TopicPartition),
    };

    /// <summary>
    /// Writes what the filter keeps of a group into a new segment, with file names that end in <c>.cleaned</c>, and flushes it. Batches may grow when they are
    /// compressed again or converted to format 2, so a large group may need several segments.
    /// </summary>
    public List<LogSegment> Write(LogSegment[] group, BatchFilter filter)
    {
        List<LogSegment> cleaned = [];

        // A whole buffer for each of many small logs would be garbage that only a full collection frees.
        var output = new ArrayBufferWriter<byte>((int)Math.Min(options.BufferBytes, group.Sum(static segment => (long)segment.Size) + 1));
        long nextOffset = group[0].BaseOffset;
        try
        {
            Begin();
            foreach (LogSegment segment in group)
            {
                Read(segment, (batch, frame) =>
                {
                    ReadOnlySpan<byte> kept = Filtered(batch, frame, filter, out AbortedTransaction? aborted).Span;
                    long size = (long)cleaned[^1].Size + output.WrittenCount;
                    if (size > 0 && !kept.IsEmpty && size + kept.Length > options.MaxSegmentBytes)
                    {
                        Finish(output, cleaned[^1], segment);
                        Begin();
                    }

                    Add(kept, output, cleaned[^1]);
                    nextOffset = frame.LastOffset + 1;
                    if (aborted is { } transaction)
                    {
                        cleaned[^1].TransactionIndex.Append(transaction);
                    }

                    if (output.WrittenCount >= options.BufferBytes)
                    {
                        WriteOut(output, cleaned[^1]);
                    }
                });
            }

            Finish(output, cleaned[^1], group[^1]);
            if (filter.HasKeptExpired)
            {
                options.OnExpiredKept(state.TopicPartition);
            }

            return cleaned;
        }
        catch
        {
            cleaned.ForEach(static segment => segment.Delete());
            throw;
        }

        void Begin()
        {
            cleaned.Add(new LogSegment(_context.OpenFiles, state.Directory, nextOffset, group[^1].Created, group[0].RollJitterMs, LogFileNames.Cleaned));
            cleaned[^1].Create(preallocate: 0);
        }
    }

    /// <exception cref="InvalidRecordsException">A message of an old format cannot be converted to format 2.</exception>
    private static ReadOnlyMemory<byte> Converted(ReadOnlyMemory<byte> batch, in BatchFrame frame) =>
        frame.IsLegacy ? LegacyConverter.UpConvert(batch, BatchOpener.MaxBytes) : batch;

    private static ReadOnlyMemory<byte> Filtered(ReadOnlyMemory<byte> batch, in BatchFrame frame, BatchFilter filter, out AbortedTransaction? aborted)
    {
        try
        {
            batch = Converted(batch, frame);
        }
        catch (InvalidRecordsException)
        {
            // It stays in its format, and was logged when its keys were read.
            aborted = null;
            return batch;
        }

        return filter.Filter(batch, out aborted);
    }

    private void Finish(ArrayBufferWriter<byte> output, LogSegment cleaned, LogSegment lastSource)
    {
        WriteOut(output, cleaned);
        cleaned.BecomeInactive();
        cleaned.Sync(state.Syncer, indexes: true);

        // Retention uses the modification time if the records have no timestamps.
        _context.Disk.SetLastModified(cleaned.Log.Path, _context.Disk.LastModified(lastSource.Log.Path));
    }

    /// <summary>A large batch bypasses the buffer, which would grow to twice its size.</summary>
    private void Add(ReadOnlySpan<byte> batch, ArrayBufferWriter<byte> output, LogSegment cleaned)
    {
        if (batch.Length <= options.BufferBytes)
        {
            output.Write(batch);
            return;
        }

        WriteOut(output, cleaned);
        WriteOut(batch, cleaned);
    }

    private void WriteOut(ArrayBufferWriter<byte> output, LogSegment cleaned)
    {
        if (output.WrittenCount > 0)
        {
            WriteOut(output.WrittenSpan, cleaned);
            output.ResetWrittenCount();
        }
    }

    private void WriteOut(ReadOnlySpan<byte> batches, LogSegment cleaned)
    {
        cleaned.PublishSize(cleaned.Append(batches, state.Config.IndexIntervalBytes));
        options.OnBytes(batches.Length, stopped);
    }

    private void AddKeys(ReadOnlyMemory<byte> batch, KeyOffsets keys, TransactionTracker transactions)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (header.Attributes.IsControl)
        {
            transactions.IsSpent(batch, out _);
        }
        else if (!transactions.IsAborted(header))
        {
            using BatchOpener.OpenBatch records = _context.Batches.Open(batch);

            // Checked first, because a wrong offset in the table would remove records that have to stay.
            records.RequireOrder(header);
            var lookahead = new KeyLookahead(keys, records.GetEnumerator());
            foreach (Record record in records)
            {
                lookahead.Step();
                if (record.HasKey && record.Offset >= dirty.Start)
                {
                    keys.Set(record.KeySpan, record.Offset);
                }
            }
        }
    }

    /// <summary>Passes each batch of a segment to <paramref name="each"/>.</summary>
    /// <exception cref="InvalidRecordsException">A batch is damaged. Compaction stops there instead of skipping it.</exception>
    private void Read(LogSegment segment, Action<ReadOnlyMemory<byte>, BatchFrame> each)
    {
        // No CRC covers the offsets, which decide what is removed.
        if (segment.Unchecked is not null && UncheckedRecords.FaultIn(state, segment, stopped) is { } damage)
        {
            throw new InvalidRecordsException(damage);
        }

        if (!segment.Log.TryAcquire(out IDiskFile file))
        {
            throw new OperationCanceledException("The segment has been deleted in the meantime.");
        }

        try
        {
            var scanner = new SegmentScanner(file, 0, segment.Size, _buffer);
            while (scanner.MoveNext() && scanner.CheckBatch())
            {
                stopped.ThrowIfCancellationRequested();
                each(scanner.Batch, scanner.Frame);
                options.OnBytes(scanner.Frame.Size, stopped);
            }

            if (scanner.Fault is { } fault)
            {
                throw new InvalidRecordsException($"{segment.Log.Path}, position {scanner.Position}: {fault}.");
            }
        }
        finally
        {
            segment.Log.Release();
        }
    }

    private IEnumerable<AbortedTransaction> AbortedFrom(long offset)
    {
        var aborted = new List<AbortedTransaction>();
        foreach (LogSegment segment in segments.All)
        {
            // Read the index of every segment, because the marker of a transaction may lie beyond the range that is being compacted.
            aborted.AddRange(segment.TransactionIndex.ReadAll().Where(transaction => transaction.LastOffset >= offset));
        }

        return aborted;
    }
}
