using System.Collections.Concurrent;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>
/// Decides where a hosted consumer reads a partition that has no valid offset, and reports the records that this skips. Unless
/// the application has set <c>auto.offset.reset</c>, only partitions that are older than the subscription start at their end.
/// </summary>
/// <remarks><c>retryTopics</c> always start at their beginning. The consumer's loop calls the members of the policy.</remarks>
internal sealed class ServiceResets(IReadOnlyCollection<string> retryTopics, ServiceContext context) : IResetPolicy
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Each topic as the brokers first described it. A missing one has no partitions.</summary>
    private readonly ConcurrentDictionary<string, (Guid Id, int Partitions)> _first = [];
    private readonly ConcurrentQueue<PositionReset> _unreported = [];
    private ClusterClient? _cluster;

    /// <summary>Called once, before the consumer subscribes.</summary>
    public async Task StartAsync<TKey, TValue>(KafkaConsumer<TKey, TValue> consumer, CancellationToken stopping)
    {
        _cluster = consumer.Cluster;
        if (context.Consumer.ChosenReset is not null)
        {
            return;
        }

        if (context.Service.Pattern is null)
        {
            _cluster.Updated += () => Remember(_cluster.View.Topics.Values);
            return;
        }

        await context.RetryAsync(
            "list the topics", async () => Remember((await consumer.ListTopicsAsync(stopping).ConfigureAwait(false)).Values), stopping)
            .ConfigureAwait(false);
    }

    public AutoOffsetReset PlaceOf(TopicPartition partition, ResetCause cause)
    {
        if (retryTopics.Contains(partition.Topic))
        {
            return AutoOffsetReset.Earliest;
        }

        if (context.Consumer.ChosenReset is { } chosen)
        {
            return chosen;
        }

        return cause == ResetCause.NoOffset && !IsNew(partition) ? AutoOffsetReset.Latest : AutoOffsetReset.Earliest;
    }

    public void OnReset(PositionReset reset) => _unreported.Enqueue(reset);

    /// <summary>Reports the resets since the last call. If the token is cancelled, it does so without asking the brokers.</summary>
    public async Task ReportAsync<TKey, TValue>(KafkaConsumer<TKey, TValue> consumer, CancellationToken cancellation)
    {
        if (_unreported.IsEmpty)
        {
            return;
        }

        List<PositionReset> resets = [];
        while (_unreported.TryDequeue(out PositionReset? reset))
        {
            resets.Add(reset);
        }

        HashSet<TopicPartition> ahead = [.. resets.Where(MayPassRecords).Select(static reset => reset.Partition)];
        var starts = await StartsOfAsync(consumer, ahead, cancellation).ConfigureAwait(false);
        foreach (PositionReset reset in resets)
        {
            Report(reset, MayPassRecords(reset) ? Math.Min(starts.GetValueOrDefault(reset.Partition), reset.To) : reset.To);
        }
    }

    private static bool MayPassRecords(PositionReset reset) => reset.Place != AutoOffsetReset.Earliest && reset.To > 0;

    private void Remember(IEnumerable<TopicView> topics)
    {
        // Any other error, such as a missing ACL, leaves open whether the topic exists.
        foreach (TopicView topic in topics.Where(static topic => topic.Error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
        {
            _first.TryAdd(topic.Name, (topic.Id, topic.Partitions.Length));
        }
    }

    private bool IsNew(TopicPartition partition)
    {
        if (!_first.TryGetValue(partition.Topic, out var first))
        {
            return context.Service.Pattern is not null;
        }

        TopicView? now = _cluster!.View.FindTopic(partition.Topic);
        bool isRecreated = now is { Error: ErrorCode.UnknownTopicOrPartition }
            || (now is { Error: ErrorCode.None } && first.Id != Guid.Empty && now.Id != first.Id);
        return isRecreated || partition.Partition >= first.Partitions;
    }

    private async Task<IReadOnlyDictionary<TopicPartition, long>> StartsOfAsync<TKey, TValue>(
        KafkaConsumer<TKey, TValue> consumer, HashSet<TopicPartition> partitions, CancellationToken cancellation)
    {
        if (partitions.Count > 0)
        {
            using var bound = new CancellationTokenSource(LookupTimeout, context.Time);
            using CancellationTokenRegistration link = cancellation.Register(bound.Cancel);
            try
            {
                return await consumer.BeginningOffsetsAsync(partitions, bound.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is KafkaException or OperationCanceledException)
            {
                ConsumerServiceLog.StartsUnknown(context.Logger, failure);
            }
        }

        return new Dictionary<TopicPartition, long>();
    }

    private void Report(PositionReset reset, long logStart)
    {
        if (reset.Cause == ResetCause.OutOfRange && reset.From <= reset.To)
        {
            Skip(reset.Partition, reset.From, logStart, SkipReason.Expired);
            Skip(reset.Partition, Math.Max(reset.From, logStart), reset.To, SkipReason.Reset);
            return;
        }

        if (reset.Cause != ResetCause.NoOffset)
        {
            ConsumerServiceLog.LogReplaced(context.Logger, reset.Partition, reset.From, reset.To);
        }

        Skip(reset.Partition, logStart, reset.To, SkipReason.Reset);
    }

    private void Skip(TopicPartition partition, long from, long to, SkipReason reason)
    {
        if (from < to)
        {
            context.Outcomes.Skipped(partition, from, to - 1, to - from, reason);
        }
    }
}
