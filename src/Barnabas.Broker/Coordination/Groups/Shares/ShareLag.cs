using Barnabas.Broker.ShareState;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Groups.Shares;

/// <summary>Finds out how far share groups have read, from the share coordinators and the partitions' leaders. Thread-safe.</summary>
internal sealed class ShareLag(IShareStateStore store, EndOffsets endOffsets, TimeProvider time)
{
    private static readonly ShareStateResult Late = new(ErrorCode.CoordinatorNotAvailable, "The share coordinator did not respond in time.");

    public static bool HasLag(ShareStateResult summary) => summary is { Error: ErrorCode.None, StartOffset: >= 0, DeliveryCompleteCount: >= 0 };

    /// <summary>Returns the progress of each share partition, in the same order. The timeout is that for the share coordinators.</summary>
    public async Task<Progress[]> MeasureAsync(IReadOnlyList<Queue> queues, TimeSpan timeout)
    {
        Task<ShareStateResult>[] calls = [.. queues.Select(queue => store.SummarizeAsync(queue.Key))];
        Task all = Task.WhenAll(calls);
        await all.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ShareStateResult[] summaries = await Task.WhenAll(calls.Select(static call => call.IsCompleted ? call : Task.FromResult(Late))).ConfigureAwait(false);

        // The ends are read last, so that they are not behind the start offsets.
        BoundsTable bounds = endOffsets.NewTable();
        foreach (Queue queue in queues.Where((_, i) => HasLag(summaries[i])))
        {
            BoundsTable.Choose(bounds.Of(queue.Topic), queue.Key.Partition);
        }

        await endOffsets.FillAsync(bounds).ConfigureAwait(false);
        return
        [
            .. queues.Zip(summaries, (queue, summary) => new Progress(
                queue,
                summary,
                HasLag(summary) && BoundsTable.BoundsIn(bounds.Of(queue.Topic), queue.Key.Partition) is { End: { } end } log
                    ? LagOf(summary, log.Start ?? 0, end)
                    : null)),
        ];
    }

    /// <summary>The stored start offset follows retention only while the group has members.</summary>
    private static long LagOf(ShareStateResult summary, long logStart, long end) =>
        Math.Max(end - Math.Max(summary.StartOffset + summary.DeliveryCompleteCount, logStart), 0);

    /// <summary>A share partition with the name of its topic.</summary>
    internal readonly record struct Queue(SharePartitionKey Key, string Topic)
    {
        public TopicPartition Partition => new(Topic, Key.Partition);
    }

    /// <summary>The lag counts the offsets that are not settled yet. It is null if the group has not started reading, or if a broker did not respond.</summary>
    internal sealed record Progress(Queue Queue, ShareStateResult Summary, long? Lag);
}
