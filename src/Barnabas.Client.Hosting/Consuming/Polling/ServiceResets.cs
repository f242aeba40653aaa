using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>
/// Decides where a hosted consumer reads a partition that has no valid offset, and reports the records that this skips. Unless
/// the application has set <c>auto.offset.reset</c>, only records that are older than the subscription are skipped.
/// What the group subscribed to before this instance started is in the notes of its offsets.
/// </summary>
/// <remarks>Retry topics always start at their beginning. The consumer's loop calls the members of the policy.</remarks>
internal sealed class ServiceResets(FailureTopics topics, ServiceContext context) : IResetPolicy
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Each topic as the brokers first described it. A missing one has no partitions.</summary>
    private readonly ConcurrentDictionary<string, (Guid Id, int Partitions)> _first = [];
    private readonly ConcurrentQueue<PositionReset> _unreported = [];
    private readonly long _subscription = HashOf(context.Service);
    private readonly long _startedMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private ClusterClient? _cluster;

    /// <summary>From the group's notes: the partitions that each topic had at first, and when this subscription began.</summary>
    private volatile GroupPast _past = new([], null);

    /// <summary>The partitions whose notes wait for <see cref="_past"/>.</summary>
    private readonly ConcurrentQueue<TopicPartition> _unnoted = [];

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
            _cluster.AddTopics(context.Service.Topics);
            return;
        }

        await context.RetryAsync(
            "list the topics", async () => Remember((await consumer.ListTopicsAsync(stopping).ConfigureAwait(false)).Values), stopping)
            .ConfigureAwait(false);
    }

    public AutoOffsetReset PlaceOf(TopicPartition partition, ResetCause cause)
    {
        if (topics.IsRead(partition.Topic))
        {
            return AutoOffsetReset.Earliest;
        }

        if (context.Consumer.ChosenReset is { } chosen)
        {
            return chosen;
        }

        if (cause != ResetCause.NoOffset || partition.Partition >= OldPartitionsOf(partition.Topic))
        {
            return AutoOffsetReset.Earliest;
        }

        // The partition's end would skip what was sent while the group formed, or while the service was down.
        return AutoOffsetReset.ByDuration(TimeSpan.Zero) with { FromMs = _past.SinceMs ?? _startedMs };
    }

    public void OnReset(PositionReset reset)
    {
        if (reset.Cause == ResetCause.TopicRecreated)
        {
            context.Notes.Change(reset.Partition, static note => note.OldPartitions is null ? note : note with { OldPartitions = 0 });
        }

        _unreported.Enqueue(reset);
    }

    public bool OnCommitted(IReadOnlyCollection<TopicPartition> partitions, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        bool needsPast = false;
        foreach (TopicPartition partition in partitions)
        {
            var note = CommitNote.Parse(offsets.GetValueOrDefault(partition)?.Metadata ?? "");
            context.Notes.Change(partition, _ => note);
            if (context.Consumer.ChosenReset is null && note.Subscription?.Hash != _subscription)
            {
                _unnoted.Enqueue(partition);
                needsPast = true;
            }
        }

        return needsPast;
    }

    public void OnGroupOffsets(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        var notes = offsets.Select(static pair => (pair.Key.Topic, pair.Key.Partition, Note: CommitNote.Parse(pair.Value.Metadata))).ToArray();
        // Other clients and earlier releases leave no notes, but their offsets show which partitions they knew.
        var old = notes.GroupBy(static one => one.Topic).ToDictionary(
            static topic => topic.Key,
            static topic => topic.Min(static one => one.Note.OldPartitions) ?? (topic.Max(static one => one.Partition) + 1));
        long? sinceMs = notes.Where(one => one.Note.Subscription?.Hash == _subscription).Min(static one => one.Note.Subscription?.SinceMs);
        _past = new GroupPast(old, sinceMs);
        while (_unnoted.TryDequeue(out TopicPartition partition))
        {
            int count = OldPartitionsOf(partition.Topic);
            context.Notes.Change(partition, note => note with { OldPartitions = count, Subscription = (_subscription, sinceMs ?? _startedMs) });
        }
    }

    /// <summary>A position that has moved is not committed before its skip is reported, or a crash would hide the skip.</summary>
    public void LeaveOutUnreported(Dictionary<TopicPartition, OffsetAndMetadata> positions)
    {
        foreach (PositionReset reset in _unreported.Where(static reset => reset.Cause == ResetCause.OutOfRange))
        {
            positions.Remove(reset.Partition);
        }
    }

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

    private static long HashOf(ConsumerServiceOptions service)
    {
        string subscription = $"{service.Pattern} {string.Join(' ', service.Topics.Order(StringComparer.Ordinal))}";
        return BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(subscription)));
    }

    private void Remember(IEnumerable<TopicView> described)
    {
        // Any other error, such as a missing ACL, leaves open whether the topic exists.
        foreach (TopicView topic in described.Where(static topic => topic.Error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
        {
            _first.TryAdd(topic.Name, (topic.Id, topic.Partitions.Length));
        }
    }

    /// <summary>How many of a topic's partitions are older than the subscription; the maximum if that is unknown.</summary>
    private int OldPartitionsOf(string topic)
    {
        int noted = _past.OldPartitions.GetValueOrDefault(topic, int.MaxValue);
        if (!_first.TryGetValue(topic, out var first))
        {
            return context.Service.Pattern is null ? noted : 0;
        }

        TopicView? now = _cluster!.View.FindTopic(topic);
        bool isRecreated = now is { Error: ErrorCode.UnknownTopicOrPartition }
            || (now is { Error: ErrorCode.None } && first.Id != Guid.Empty && now.Id != first.Id);
        return isRecreated || context.IsNewTopic(topic) ? 0 : Math.Min(noted, first.Partitions);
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

        if (reset.Cause != ResetCause.OutOfRange && IsYoung(reset))
        {
            Skip(reset.Partition, 0, logStart, SkipReason.Expired);
        }

        Skip(reset.Partition, logStart, reset.To, SkipReason.Reset);
    }

    /// <summary>Whether all records of the partition were written under the subscription, even those that are gone.</summary>
    private bool IsYoung(PositionReset reset) => reset.Cause == ResetCause.TopicRecreated
        || (context.Consumer.ChosenReset is null && reset.Place == AutoOffsetReset.Earliest && !topics.IsRead(reset.Partition.Topic));

    private void Skip(TopicPartition partition, long from, long to, SkipReason reason)
    {
        if (from < to)
        {
            context.Skip(partition, from, to - 1, to - from, reason);
        }
    }

    private sealed record GroupPast(Dictionary<string, int> OldPartitions, long? SinceMs);
}
