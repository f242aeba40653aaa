using System.Buffers;
using Barnabas.Client.Clusters;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Partitioning;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// Passes the lengths of the queues to the choice of partitions, and excludes brokers that accept no batches (KIP-794). Owned by the sender's machine.
/// </summary>
internal sealed class QueueLoads(SenderSettings settings)
{
    /// <summary>A topic's weights are computed less often the more partitions it has, so that the cost per second is bounded.</summary>
    private const int PartitionsPerMs = 100;

    /// <summary>Updates the weights of the topics that have unfinished batches and use their sticky partition.</summary>
    public void Update(long nowMs, ClusterView view, List<PartitionSender> busy, Dictionary<int, BrokerSender> brokers)
    {
        if (!settings.IsAdaptive)
        {
            return;
        }

        foreach (PartitionSender partition in busy)
        {
            TopicQueues queues = partition.Queue.Topic;
            StickyPartition sticky = queues.Sticky;
            if (sticky.IsUsed && nowMs >= sticky.NextLoadMs && queues.Find(view) is { Partitions.Length: > 1 } topic)
            {
                sticky.NextLoadMs = nowMs + 1 + (topic.Partitions.Length / PartitionsPerMs);
                sticky.Load = LoadOf(queues, topic, nowMs, brokers);
            }
        }
    }

    private PartitionLoad? LoadOf(TopicQueues queues, TopicView topic, long nowMs, Dictionary<int, BrokerSender> brokers)
    {
        int count = topic.Partitions.Length;
        int[] ids = ArrayPool<int>.Shared.Rent(count);
        int[] queued = ArrayPool<int>.Shared.Rent(count);
        try
        {
            int available = 0;
            foreach (PartitionView partition in topic.Partitions)
            {
                if (partition.LeaderId >= 0 && !IsStuck(partition.LeaderId, nowMs, brokers))
                {
                    ids[available] = partition.Partition;
                    queued[available++] = partition.Partition < queues.Partitions.Length ? queues.Partitions[partition.Partition].Sender?.Waiting ?? 0 : 0;
                }
            }

            return PartitionLoad.Of(ids.AsSpan(0, available), queued.AsSpan(0, available), count);
        }
        finally
        {
            ArrayPool<int>.Shared.Return(ids);
            ArrayPool<int>.Shared.Return(queued);
        }
    }

    private bool IsStuck(int broker, long nowMs, Dictionary<int, BrokerSender> brokers) =>
        settings.AvailabilityTimeoutMs > 0
        && brokers.TryGetValue(broker, out BrokerSender? sender)
        && sender.StuckSinceMs is { } since
        && nowMs - since > settings.AvailabilityTimeoutMs;
}
