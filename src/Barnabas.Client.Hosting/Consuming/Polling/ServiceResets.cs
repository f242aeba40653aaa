using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>
/// Extends the consumer's policy for a hosted service, and reports the records that a reset skips. A first start is at the time
/// of the subscription instead of the partition's end. What the group subscribed to before this instance started is in the
/// notes of its offsets.
/// </summary>
/// <remarks>Retry topics always start at their beginning. The consumer's loop calls the members of the policy.</remarks>
internal sealed class ServiceResets(FailureTopics topics, ServiceContext context) : ResetPolicy(context.Consumer.ChosenReset)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<PositionReset> _unreported = [];
    private readonly long _subscription = HashOf(context.Service);
    private readonly long _startedMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The partitions whose notes wait for all offsets of the group.</summary>
    private readonly ConcurrentQueue<TopicPartition> _unnoted = [];

    /// <summary>When the group's notes say that this subscription began; 0 if they do not say.</summary>
    private long _notedSinceMs;

    /// <summary>The partition's end would skip what was sent while the group formed, or while the service was down.</summary>
    protected override AutoOffsetReset FirstStart => AutoOffsetReset.ByDuration(TimeSpan.Zero) with { FromMs = SinceMs };

    private long SinceMs => Volatile.Read(ref _notedSinceMs) is > 0 and var noted ? noted : _startedMs;

    /// <summary>Called once, before the consumer subscribes.</summary>
    public async Task StartAsync<TKey, TValue>(KafkaConsumer<TKey, TValue> consumer, CancellationToken stopping)
    {
        if (context.Consumer.ChosenReset is not null)
        {
            return;
        }

        if (context.Service.Pattern is null)
        {
            consumer.Cluster.AddTopics(context.Service.Topics);
            return;
        }

        await context.RetryAsync(
            "list the topics",
            async () => Remember((await consumer.ListTopicsAsync(stopping).ConfigureAwait(false)).Values, areAll: true),
            stopping).ConfigureAwait(false);
    }

    public override AutoOffsetReset PlaceOf(TopicPartition partition, ResetCause cause) =>
        topics.IsRead(partition.Topic) ? AutoOffsetReset.Earliest : base.PlaceOf(partition, cause);

    public override void OnReset(PositionReset reset)
    {
        if (reset.Cause == ResetCause.TopicRecreated)
        {
            context.Notes.Change(reset.Partition, static note => note.OldPartitions is null ? note : note with { OldPartitions = 0 });
        }

        _unreported.Enqueue(reset);
    }

    public override bool OnCommitted(
        IReadOnlyCollection<TopicPartition> partitions, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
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

    public override void OnGroupOffsets(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        base.OnGroupOffsets(offsets);
        var subscriptions = offsets.Values.Select(static offset => CommitNote.Parse(offset.Metadata).Subscription);
        Volatile.Write(ref _notedSinceMs, subscriptions.Where(one => one?.Hash == _subscription).Min(static one => one?.SinceMs) ?? 0);
        while (_unnoted.TryDequeue(out TopicPartition partition))
        {
            int count = OldPartitionsOf(partition.Topic);
            context.Notes.Change(partition, note => note with { OldPartitions = count, Subscription = (_subscription, SinceMs) });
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

    protected override int OldPartitionsOf(string topic) => context.IsNewTopic(topic) ? 0 : base.OldPartitionsOf(topic);

    private static bool MayPassRecords(PositionReset reset) => reset.Place != AutoOffsetReset.Earliest && reset.To > 0;

    private static long HashOf(ConsumerServiceOptions service)
    {
        string subscription = $"{service.Pattern} {string.Join(' ', service.Topics.Order(StringComparer.Ordinal))}";
        return BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(subscription)));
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
}
