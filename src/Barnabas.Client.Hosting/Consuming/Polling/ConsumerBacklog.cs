using System.Collections.Concurrent;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Hosting.Health;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Lists the work that waits for a hosted consumer, in its dispatcher and in the brokers. Thread-safe.</summary>
internal sealed class ConsumerBacklog<TKey, TValue>(
    KafkaConsumer<TKey, TValue> consumer,
    IDispatcher<TKey, TValue> dispatcher,
    ServiceCommits<TKey, TValue> commits,
    ServiceTables? tables,
    ServiceContext context)
{
    /// <summary>The consumer forgets them in a rebalance, and a fetch session repeats only those that change.</summary>
    private readonly ConcurrentDictionary<TopicPartition, long> _highWatermarks = [];

    public IEnumerable<WaitingWork> Waiting()
    {
        List<WaitingWork> waiting = context.Control.IsPaused ? [] : [.. tables?.Waiting() ?? [], .. dispatcher.Waiting()];
        RunningHandler? oldest = dispatcher.OldestHandler;
        bool hasOnlyThreshold = context.Service is { SlowHandlerThreshold: not null, HasHandlerTimeout: false };
        waiting.AddRange(oldest?.AgainstLimits(hasOnlyThreshold, context.MaxPollInterval) ?? []);
        if (commits.Trouble is { } failure)
        {
            waiting.Add(new WaitingWork(commits, failure));
        }

        waiting.AddRange(consumer.Lags().Select(lag => WorkIn(lag, oldest)).OfType<WaitingWork>());
        if (!consumer.IsMember)
        {
            waiting.Add(new WaitingWork(consumer, new Trouble($"is waiting to join the group {context.Group}")));
        }

        return waiting;
    }

    private WaitingWork? WorkIn(PartitionLag lag, RunningHandler? oldest)
    {
        if (lag.Position < 0 && oldest is not null)
        {
            // A handler of batches keeps the consumer from polling, and a new partition is only fetched after a poll.
            return RunningHandler.Behind(oldest, (lag.Partition, "fetch"), lag.Position);
        }

        if (!lag.IsCurrent)
        {
            return new WaitingWork((lag.Partition, "fetch"), new Trouble(SilenceOf(lag.Partition)), lag.Position);
        }

        if (lag.Position < lag.End)
        {
            // Partitions take turns, so these records advance with any other.
            return RunningHandler.Behind(oldest, (lag.Partition, "unread"), lag.Position + context.Progress.Finished);
        }

        long highWatermark = lag.HighWatermark ?? _highWatermarks.GetValueOrDefault(lag.Partition);
        _highWatermarks[lag.Partition] = highWatermark;
        return lag.Position < highWatermark ? WaitingWork.BehindTransaction(lag.Partition, lag.End ?? lag.Position) : null;
    }

    private string SilenceOf(TopicPartition partition)
    {
        ClusterClient cluster = consumer.Cluster;
        if (cluster.View.LeaderOf(partition) is not { } leader)
        {
            return $"waits for a leader of {partition}";
        }

        string verb = cluster.IsUnreachable(leader.Id) ? "connect to" : "fetch from";
        return $"cannot {verb} {leader.Host}:{leader.Port}, the leader of {partition}";
    }
}
