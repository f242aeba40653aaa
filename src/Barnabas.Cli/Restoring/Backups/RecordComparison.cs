using Barnabas.Protocol.Records;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// Tells the result of a restore from a topic that a client has created. A finished restore leaves no mark, so only the records can
/// show that. Stateless.
/// </summary>
internal static class RecordComparison
{
    /// <summary>Compaction may have removed some of the records from either topic.</summary>
    private const int MaxSamples = 1000;

    private const int MaxBatchBytes = 1 << 30;

    /// <summary>
    /// Whether a topic has the chain's records at their offsets. Null if no record at the common offsets decides the question.
    /// </summary>
    public static async Task<bool?> HasRecordsOfAsync(TopicCopy topic, TopicChain chain)
    {
        PartitionReport[] common =
        [
            .. topic.Partitions.Zip(
                chain.Ranges.Partitions,
                static (own, other) => own with { Start = Math.Max(own.Start, other.Start), End = Math.Min(own.End, other.End) }),
        ];
        if (common.All(static range => range.Start >= range.End))
        {
            return null;
        }

        Dictionary<(int Partition, long Offset), Sample> samples = await SampleAsync(topic, common).ConfigureAwait(false);
        if (samples.Count == 0)
        {
            // A restore writes no transactions, so an open or aborted one is a client's.
            return await topic.HasTransactionsInAsync(common).ConfigureAwait(false) ? false : null;
        }

        var firsts = samples.Keys.GroupBy(static key => key.Partition).ToDictionary(static all => all.Key, static all => all.First().Offset);
        await foreach (var (partition, batch) in chain.ReadCommittedAsync(static (_, _) => { }).ConfigureAwait(false))
        {
            if (new RecordBatchHeader(batch.Span).LastOffset < firsts.GetValueOrDefault(partition, long.MaxValue))
            {
                continue;
            }

            foreach (Sample saved in SamplesOf(batch))
            {
                if (samples.TryGetValue((partition, saved.Offset), out Sample other))
                {
                    return other == saved;
                }
            }
        }

        return false;
    }

    private static async Task<Dictionary<(int, long), Sample>> SampleAsync(TopicCopy topic, PartitionReport[] common)
    {
        Dictionary<(int, long), Sample> samples = [];
        long wanted = Math.Min(MaxSamples, common.Sum(static range => Math.Max(0, range.End - range.Start)));
        await using var batches = topic.ReadCommittedAsync(static (_, _) => { }).GetAsyncEnumerator();
        while (samples.Count < wanted && await batches.MoveNextAsync().ConfigureAwait(false))
        {
            var (partition, batch) = batches.Current;
            var header = new RecordBatchHeader(batch.Span);
            if (common.ElementAtOrDefault(partition) is { } range && header.NextOffset > range.Start && header.BaseOffset < range.End)
            {
                foreach (Sample sample in SamplesOf(batch).Where(sample => sample.Offset >= range.Start && sample.Offset < range.End))
                {
                    samples[(partition, sample.Offset)] = sample;
                }
            }
        }

        return samples;
    }

    private static List<Sample> SamplesOf(ReadOnlyMemory<byte> batch)
    {
        List<Sample> samples = [];
        using BatchRecords records = BatchRecords.Open(batch, MaxBatchBytes);
        foreach (Record record in records)
        {
            samples.Add(new Sample(record.Offset, record.Timestamp, Crc32C.Compute(record.KeySpan), Crc32C.Compute(record.ValueSpan)));
        }

        return samples;
    }

    private readonly record struct Sample(long Offset, long Timestamp, uint Key, uint Value);
}
