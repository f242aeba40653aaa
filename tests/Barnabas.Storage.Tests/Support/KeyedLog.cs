using System.Text;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Tests.Support;

/// <summary>The log of a compacted topic, as its producers and readers see it.</summary>
internal static class KeyedLog
{
    /// <summary>Small segments, and everything dirty is worth a compaction.</summary>
    public static readonly LogConfig Config = new()
    {
        CleanupPolicy = CleanupPolicy.Compact,
        SegmentBytes = 600,
        IndexIntervalBytes = 100,
        MinCleanableDirtyRatio = 0,
        FileDeleteDelayMs = 60_000,
        DeleteRetentionMs = 3600_000,
    };

    /// <summary>A batch of one record a pair; a null value deletes.</summary>
    public static byte[] BatchOf(RecordBatchOptions options, long timestamp, params (string Key, string? Value)[] records)
    {
        using var builder = new RecordBatchBuilder(options);
        foreach ((string key, string? value) in records)
        {
            builder.Append(timestamp, Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value), new RecordHeader("h", Encoding.UTF8.GetBytes(key)));
        }

        return builder.ToArray();
    }

    public static AppendResult Put(this PartitionLog log, long timestamp, params (string Key, string? Value)[] records) =>
        log.Add(BatchOf(RecordBatchOptions.Default, timestamp, records));

    /// <summary>Records of seven keys in turn, a batch each.</summary>
    public static void Fill(this PartitionLog log, int records)
    {
        for (int i = 0; i < records; i++)
        {
            log.Put(Batch.Time, ($"k{i % 7}", $"{i}"));
        }
    }

    public static AppendResult Add(this PartitionLog log, byte[] batch, AppendOrigin origin = AppendOrigin.Client)
    {
        AppendResult result = log.AppendAsLeader(batch, 0, origin);
        Assert.Equal((ErrorCode.None, null), (result.ErrorCode, result.ErrorMessage));
        log.UpdateHighWatermark(log.LogEndOffset);
        return result;
    }

    /// <summary>Closes the active segment and compacts what is worth it; false where nothing is, or it failed.</summary>
    public static bool RollAndCompact(this PartitionLog log, long now, CompactionOptions? options = null)
    {
        Assert.Equal(ErrorCode.None, log.Roll());
        return log.Dirty(now) is { } dirty && log.TryCompact(dirty, options ?? CompactionOptions.Default, CancellationToken.None);
    }

    /// <summary>Every record that a reader of committed records gets, in order.</summary>
    public static List<(long Offset, string Key, string? Value)> Committed(this PartitionLog log, int maxBytes = 1 << 20)
    {
        var records = new List<(long, string, string?)>();
        for (long offset = log.LogStartOffset; offset < log.LastStableOffset;)
        {
            long end = log.LastStableOffset;
            LogReadResult read = log.Read(offset, maxBytes, minOneMessage: true, end);
            Assert.Equal(ErrorCode.None, read.ErrorCode);
            if (read.Records is not { } range)
            {
                if (log.LastStableOffset > end)
                {
                    continue;
                }

                // Compaction has taken the last ones before the active segment.
                break;
            }

            using (range)
            {
                if (log.AbortedTransactions(offset, range) is not { } found)
                {
                    continue;
                }

                var aborted = new Queue<AbortedTransaction>(found.OrderBy(static transaction => transaction.FirstOffset));
                byte[] bytes = new byte[range.Length];
                Assert.Equal(bytes.Length, range.Read(0, bytes));
                offset = Take(bytes, offset, aborted, records);
            }
        }

        return records;
    }

    /// <summary>What the topic says: the last value of each key.</summary>
    public static SortedDictionary<string, string> View(this PartitionLog log, int maxBytes = 1 << 20)
    {
        var view = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach ((_, string key, string? value) in log.Committed(maxBytes))
        {
            if (value is null)
            {
                view.Remove(key);
            }
            else
            {
                view[key] = value;
            }
        }

        return view;
    }

    public static PartitionLog Open(IDisk disk, TimeProvider time, LogConfig config, long recoveryPoint = 0, long cleanedUpTo = 0) => PartitionLog.Open(new PartitionLogOptions
    {
        TopicPartition = LogFixture.Partition,
        Directory = "/data/" + LogFixture.Partition,
        Context = new StorageContext(time, new Random(1)) { Disk = disk, Background = static work => work() },
        Config = config,
        RecoveryPoint = recoveryPoint,
        CleanedUpTo = cleanedUpTo,
    });

    /// <summary>As a consumer does it: by the aborted transactions that came with the records.</summary>
    private static long Take(ReadOnlyMemory<byte> bytes, long offset, Queue<AbortedTransaction> aborted, List<(long Offset, string Key, string? Value)> records)
    {
        var producers = new HashSet<long>();
        while (bytes.Length >= RecordBatchHeader.Size && new RecordBatchHeader(bytes.Span).SizeInBytes is var size && size <= bytes.Length)
        {
            ReadOnlyMemory<byte> batch = bytes[..size];
            bytes = bytes[size..];
            Assert.Equal(RecordBatchFault.None, RecordBatchValidator.Check(batch.Span, out _));
            var header = new RecordBatchHeader(batch.Span);
            while (aborted.TryPeek(out AbortedTransaction next) && next.FirstOffset <= header.LastOffset)
            {
                producers.Add(aborted.Dequeue().ProducerId);
            }

            using BatchRecords open = BatchRecords.Open(batch, int.MaxValue);
            if (header.Attributes.IsControl)
            {
                foreach (Protocol.Records.Record marker in open)
                {
                    if (ControlRecords.TypeOf(marker) == ControlRecordType.Abort)
                    {
                        producers.Remove(header.ProducerId);
                    }
                }
            }
            else if (!header.Attributes.IsTransactional || !producers.Contains(header.ProducerId))
            {
                foreach (Protocol.Records.Record record in open)
                {
                    if (record.Offset >= offset)
                    {
                        foreach (RecordHeader own in record.Headers)
                        {
                            Assert.Equal(record.KeySpan, own.Value!.Value.Span);
                        }

                        records.Add((record.Offset, Encoding.UTF8.GetString(record.KeySpan), record.HasValue ? Encoding.UTF8.GetString(record.ValueSpan) : null));
                    }
                }
            }

            offset = header.NextOffset;
        }

        return offset;
    }
}
