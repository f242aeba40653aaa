using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Reads a topic's committed records with keys: from the backup, which has those that compaction has removed, and then the latest
/// from the brokers. Owned by one task.
/// </summary>
internal sealed class KeyedHistory(
    Invocation run, TopicCopy copy, AdminClient admin, KafkaConsumer<byte[]?, byte[]?> consumer, TopicPartition[] partitions)
{
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxStall = TimeSpan.FromMinutes(2);

    private OffsetGaps _gaps = new(partitions.Length);

    /// <summary>Returns the high watermarks.</summary>
    public async Task<long[]> EndsAsync()
    {
        var latest = partitions.ToDictionary(static id => id, static _ => OffsetSpec.Latest);
        var ends = await admin.ListOffsetsAsync(latest, null, run.Cancellation).ConfigureAwait(false);
        return [.. partitions.Select(id => ends[id].Value.Offset)];
    }

    public async IAsyncEnumerable<KeyedRecord> ReadAllAsync()
    {
        _gaps = new OffsetGaps(partitions.Length);
        using (var progress = new RestoreProgress(run, static offsets => Wording.Count(offsets, "offset")))
        {
            await foreach (var (partition, batch) in copy.ReadCommittedAsync(progress.Show, _gaps.Skip).ConfigureAwait(false))
            {
                long end = SavedEnd(partition);
                foreach (KeyedRecord record in RecordsOf(partition, batch).Where(record => record.Offset < end))
                {
                    yield return WithGap(record);
                }
            }
        }

        consumer.Assign(partitions);
        Array.ForEach(partitions, id => consumer.Seek(id, SavedEnd(id.Partition)));
        await foreach (KeyedRecord record in ReadNewAsync().ConfigureAwait(false))
        {
            yield return record;
        }
    }

    /// <summary>Continues to the present ends, so it waits for the transactions that are open now.</summary>
    public async IAsyncEnumerable<KeyedRecord> ReadNewAsync()
    {
        long[] ends = await EndsAsync().ConfigureAwait(false);
        foreach (TopicPartition id in partitions)
        {
            long stalledAt = -1;
            long stalledSince = 0;
            while (await consumer.PositionAsync(id, run.Cancellation).ConfigureAwait(false) is var position && position < ends[id.Partition])
            {
                if (position != stalledAt)
                {
                    stalledAt = position;
                    stalledSince = run.Context.Time.GetTimestamp();
                }
                else if (run.Context.Time.GetElapsedTime(stalledSince) > MaxStall)
                {
                    throw new ToolException($"{id} cannot be read beyond offset {position}. A transaction may be open there: "
                        + $"see barnabas why topic {id.Topic}.");
                }

                foreach (var record in await consumer.PollAsync(PollTimeout, run.Cancellation).ConfigureAwait(false))
                {
                    if (record.Key is { } key)
                    {
                        var keyed = new KeyedRecord(record.Partition, record.Offset, record.Timestamp, key, record.Value, record.Headers);
                        yield return WithGap(keyed with { HasAppendTime = record.TimestampType == TimestampType.LogAppendTime });
                    }
                }
            }
        }
    }

    private static List<KeyedRecord> RecordsOf(int partition, ReadOnlyMemory<byte> batch)
    {
        List<KeyedRecord> keyed = [];
        bool hasAppendTime = new RecordBatchHeader(batch.Span).Attributes.IsLogAppendTime;
        using BatchRecords records = SavedBatches.Open(batch);
        foreach (Record record in records)
        {
            List<Header> headers = [];
            foreach (RecordHeader header in record.Headers)
            {
                headers.Add(new Header(header.Key, header.Value?.ToArray()));
            }

            if (record.Key is { } key)
            {
                keyed.Add(new KeyedRecord(partition, record.Offset, record.Timestamp, key.ToArray(), record.Value?.ToArray(), headers)
                {
                    HasAppendTime = hasAppendTime,
                });
            }
        }

        return keyed;
    }

    /// <summary>A consumer gets neither markers nor aborted records, so after the end of the backup these count as gaps too.</summary>
    private KeyedRecord WithGap(KeyedRecord record) =>
        _gaps.GapBefore(record.Partition, record.Offset) is { } start ? record with { GapStart = start } : record;

    /// <summary>Only the brokers know the outcome of a transaction that is open at the end of the backup.</summary>
    private long SavedEnd(int partition)
    {
        if (copy.Partitions.ElementAtOrDefault(partition) is not { } saved)
        {
            return 0;
        }

        long lastHole = saved.Holes is [.., var hole] ? hole.End : 0;
        return copy.Undecided.Where(open => open.Partition == partition && open.FirstOffset >= lastHole)
            .Select(static open => open.FirstOffset)
            .Append(saved.End)
            .Min();
    }
}
