using Barnabas.Client;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Consuming;

/// <summary>Finds a topic's newest records. Time and memory follow their number, and not the topic's length. Owned by one run.</summary>
internal sealed class LastRecords(
    RangeReader reader, IReadOnlyDictionary<TopicPartition, long> starts, IReadOnlyDictionary<TopicPartition, long> ends, int count)
{
    private const int MaxCandidates = 2000;
    private const int WindowGrowth = 8;

    /// <summary>Oldest first. The records of a partition stay in the order of their offsets, whatever their timestamps.</summary>
    public async Task<List<ConsumerRecord<byte[]?, byte[]?>>> FindAsync()
    {
        List<ConsumerRecord<byte[]?, byte[]?>> newest = [];
        foreach (TopicPartition[] some in ends.Keys.OrderBy(static id => id.Partition).Chunk(Math.Max(1, MaxCandidates / Math.Max(count, 1))))
        {
            newest = (await ReadAsync(some).ConfigureAwait(false)).Values.Aggregate(newest, Merge);
        }

        newest.Reverse();
        return newest;
    }

    /// <summary>The last records of each partition, newest first. A log is read only forwards, so ever larger windows move back.</summary>
    private async Task<Dictionary<TopicPartition, List<ConsumerRecord<byte[]?, byte[]?>>>> ReadAsync(TopicPartition[] partitions)
    {
        var found = partitions.ToDictionary(static id => id, static _ => new List<ConsumerRecord<byte[]?, byte[]?>>());
        var highs = partitions.ToDictionary(static id => id, id => ends[id]);
        for (long window = count; ; window = long.CreateSaturating((Int128)window * WindowGrowth))
        {
            var lows = highs.Where(high => high.Value > starts[high.Key] && found[high.Key].Count < count)
                .ToDictionary(static high => high.Key, high => Math.Max(starts[high.Key], high.Value - window));
            if (lows.Count == 0)
            {
                return found;
            }

            var tails = lows.Keys.ToDictionary(static id => id, static _ => new Queue<ConsumerRecord<byte[]?, byte[]?>>());
            reader.Start(lows);
            await reader.ReadAsync(highs, records => records.ForEach(record => Keep(tails[record.TopicPartition], record))).ConfigureAwait(false);
            foreach (var (partition, tail) in tails)
            {
                found[partition].AddRange(tail.Reverse());
            }

            highs = lows;
        }
    }

    private void Keep(Queue<ConsumerRecord<byte[]?, byte[]?>> tail, ConsumerRecord<byte[]?, byte[]?> record)
    {
        tail.Enqueue(record);
        if (tail.Count > count)
        {
            tail.Dequeue();
        }
    }

    private List<ConsumerRecord<byte[]?, byte[]?>> Merge(List<ConsumerRecord<byte[]?, byte[]?>> left, List<ConsumerRecord<byte[]?, byte[]?>> right)
    {
        List<ConsumerRecord<byte[]?, byte[]?>> merged = [];
        for (int l = 0, r = 0; merged.Count < Math.Min(count, left.Count + right.Count);)
        {
            bool isLeftNewer = r == right.Count || (l < left.Count && left[l].Timestamp > right[r].Timestamp);
            merged.Add(isLeftNewer ? left[l++] : right[r++]);
        }

        return merged;
    }
}
