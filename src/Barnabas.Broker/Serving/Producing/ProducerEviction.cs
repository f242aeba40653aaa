using Barnabas.Storage;
using Barnabas.Storage.Context;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Chooses the producers that a node forgets: first those that have been idle for long, in any topic, and then the longest
/// idle of the topics that have the most. So one topic's clients cannot displace the active producers of another. Stateless.
/// </summary>
internal static class ProducerEviction
{
    public static long CountOf(PartitionLog[] logs) => logs.Sum(static log => (long)log.Producers.Count);

    /// <summary>The most that a topic may keep, if all together may keep <paramref name="total"/>.</summary>
    public static long ShareOf(IReadOnlyCollection<PartitionLog[]> topics, long total)
    {
        int left = topics.Count;
        foreach (long count in topics.Select(CountOf).Order())
        {
            if (count > total / left)
            {
                return total / left;
            }

            total -= count;
            left--;
        }

        return long.MaxValue;
    }

    public static void ReduceTo(IReadOnlyCollection<PartitionLog[]> topics, long total, DateTimeOffset now)
    {
        Reduce([.. topics.SelectMany(static logs => logs)], total, (now - ProducerCounts.LongIdle).ToUnixTimeMilliseconds());
        long share = ShareOf(topics, total);
        foreach (PartitionLog[] logs in topics)
        {
            Reduce(logs, share, idleBefore: long.MaxValue);
        }
    }

    private static void Reduce(PartitionLog[] logs, long kept, long idleBefore)
    {
        long excess = CountOf(logs) - kept;
        if (excess <= 0)
        {
            return;
        }

        // Holds the longest idle so far, with the most recent of them in front.
        var oldest = new PriorityQueue<PartitionLog, long>();
        foreach (PartitionLog log in logs)
        {
            foreach (long since in log.Producers.IdleTimes().Where(since => since < idleBefore))
            {
                if (oldest.Count < excess)
                {
                    oldest.Enqueue(log, -since);
                }
                else
                {
                    oldest.EnqueueDequeue(log, -since);
                }
            }
        }

        foreach ((PartitionLog log, int count) in oldest.UnorderedItems.CountBy(static idle => idle.Element))
        {
            log.Producers.Evict(count);
        }
    }
}
