using System.Collections.Frozen;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Telemetry;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>
/// Owns a hosted consumer's client: polls, gives the records to a dispatcher, and commits what it has finished. The loop keeps polling while the service is
/// paused, retries or has no room, so it stays in its group. It retries <see cref="TransientFailures"/>; any other exception ends it.
/// </summary>
internal sealed class PollLoop<TKey, TValue>(
    KafkaConsumer<TKey, TValue> consumer,
    IDispatcher<TKey, TValue> dispatcher,
    ServiceCommits<TKey, TValue> commits,
    ServiceResets resets,
    FailureTopics failureTopics,
    IConsumerRebalanceListener? listener,
    ServiceContext context) : IServiceLoop, IConsumerRebalanceListener
{
    /// <summary>A refused client gets empty polls between its failures, so an empty poll shows recovery only after this time.</summary>
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(3);

    private readonly HashSet<TopicPartition> _assigned = [];
    private readonly HashSet<TopicPartition> _paused = [];
    private readonly HandledRecordSweep _sweep = new(failureTopics, context);
    private bool _wasPaused;
    private bool _isClosing;
    private int _failures;
    private int _subscribedVersion;
    private long _retriedAt;
    private volatile ServiceHealth? _health;
    private volatile Trouble? _trouble;

    public HandlingContext Context => context;

    /// <summary>Null without dead letters.</summary>
    public FailureWriter? Writer { get; init; }

    /// <summary>Null unless the service is exactly-once.</summary>
    public ServiceTables? Tables { get; init; }

    /// <summary>Why the service makes no progress; null if it does, or has nothing to do. Thread-safe.</summary>
    public Trouble? Trouble => context.Control.IsPaused ? new("is paused") : _health?.Check();

    public async Task RunAsync(CancellationToken stopping)
    {
        var backlog = new ConsumerBacklog<TKey, TValue>(consumer, dispatcher, commits, Tables, context);
        _health = new ServiceHealth(context, consumer.Cluster, [.. context.Service.Topics, .. failureTopics.Readable], backlog.Waiting, () => _trouble);
        _health.Start(stopping);
        using var threads = new ThreadReserve(context.Service.Concurrency);
        using var age = new WaitingAge(context.Group, context.Time, () => dispatcher.OldestTimestamp);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task sweeping = context.Service.DeadLetters ? _sweep.RunAsync(ending.Token) : Task.CompletedTask;
        Task creating = Task.CompletedTask;
        try
        {
            context.IsMember = () => consumer.IsMember;
            await context.AwaitDeclaredTopicsAsync(stopping).ConfigureAwait(false);
            await resets.StartAsync(consumer, stopping).ConfigureAwait(false);
            await dispatcher.StartAsync(stopping).ConfigureAwait(false);
            Subscribe();
            creating = Writer?.CreatePostponedAsync(ending.Token) ?? creating;
            TimeSpan wait = TimeSpan.Zero;
            while (true)
            {
                stopping.ThrowIfCancellationRequested();
                wait = await TryPollAsync(wait, stopping).ConfigureAwait(false)
                    ? await dispatcher.DispatchAsync(stopping).ConfigureAwait(false)
                    : TimeSpan.Zero;
                wait = Tables is { HasNewPartitions: true } && wait > PollTimes.Busy ? PollTimes.Busy : wait;
            }
        }
        catch (Exception failure) when (context.Abort.IsCancellationRequested)
        {
            ConsumerServiceLog.OutOfTime(context.Logger, failure, context.Service.Subscription);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            ConsumerServiceLog.Stopping(context.Logger, context.Service.Subscription);
        }
        finally
        {
            _health.Stop();
            await ending.CancelAsync().ConfigureAwait(false);
            await CloseAsync(stopping.IsCancellationRequested ? DrainReason.Shutdown : DrainReason.Handover).ConfigureAwait(false);
            await Task.WhenAll(sweeping, creating).ConfigureAwait(false);
        }
    }

    Task IConsumerRebalanceListener.OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        _assigned.UnionWith(partitions);
        Tables?.OnAssigned(partitions, _assigned);
        ApplyPauses();
        return listener?.OnPartitionsAssignedAsync(partitions) ?? Task.CompletedTask;
    }

    async Task IConsumerRebalanceListener.OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        await ReleaseAsync(partitions, DrainReason.Handover).ConfigureAwait(false);
        await (listener?.OnPartitionsRevokedAsync(partitions) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    async Task IConsumerRebalanceListener.OnPartitionsLostAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        await ReleaseAsync(partitions, DrainReason.Lost).ConfigureAwait(false);
        await (listener?.OnPartitionsLostAsync(partitions) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private void Subscribe()
    {
        if (failureTopics.Pattern is { } pattern)
        {
            consumer.Subscribe(pattern, this);
        }
        else
        {
            _subscribedVersion = failureTopics.Version;
            consumer.Subscribe([.. context.Service.Topics, .. failureTopics.Read, .. failureTopics.Retired], this);
        }
    }

    /// <summary>An operator deletes a retired retry topic when it is empty, and perhaps its ACLs.</summary>
    private void LeaveDeletedTopics()
    {
        if (failureTopics.Retired.Length > 0 && failureTopics.Retired.Any(IsGone))
        {
            failureTopics.Retired = [.. failureTopics.Retired.Where(topic => !IsGone(topic))];
            Subscribe();
        }

        bool IsGone(string topic) =>
            consumer.Cluster.View.FindTopic(topic)?.Error is ErrorCode.UnknownTopicOrPartition or ErrorCode.TopicAuthorizationFailed;
    }

    /// <summary>Returns false after a failure. No record may be handled then, because a partition may still lack its first commit.</summary>
    private async Task<bool> TryPollAsync(TimeSpan wait, CancellationToken stopping)
    {
        RecordDeserializationException unreadable;
        try
        {
            await PollAsync(wait, stopping).ConfigureAwait(false);
            return true;
        }
        catch (RecordDeserializationException failure)
        {
            unreadable = failure;
        }
        catch (KafkaException failure) when (TransientFailures.Includes(failure))
        {
            ConsumerServiceLog.WillRetry(context.Logger, failure, "poll or commit", ++_failures);
            _trouble = new($"has failed {_failures} times in a row", failure);
            // A rebalance ends only when this member polls, and a member that does not poll drops out.
            TimeSpan pause = context.Service.PauseAfter(failure is CommitFailedException ? 1 : _failures);
            await Task.Delay(pause < context.MaxPollInterval / 2 ? pause : context.MaxPollInterval / 2, context.Time, stopping).ConfigureAwait(false);
            _retriedAt = context.Time.GetTimestamp();
            return false;
        }

        await dispatcher.OnUnreadableAsync(unreadable).ConfigureAwait(false);
        return false;
    }

    private async Task PollAsync(TimeSpan wait, CancellationToken stopping)
    {
        if (_subscribedVersion != failureTopics.Version)
        {
            Subscribe();
        }

        LeaveDeletedTopics();
        ApplyPauses();
        ConsumerRecords<TKey, TValue> records = await consumer.PollAsync(wait, stopping).ConfigureAwait(false);
        dispatcher.Add(records);
        Tables?.OnPolled(consumer.Positions);
        if (context.Service.DeadLetters && records.Count > 0)
        {
            foreach (var (partition, next) in records.NextOffsets)
            {
                _sweep.OnReceived(partition, next.Offset);
            }
        }

        await resets.ReportAsync(consumer, stopping).ConfigureAwait(false);
        await commits.CommitIfDueAsync(_assigned.Count, Progress, stopping).ConfigureAwait(false);
        if (_assigned.Count > 0 && context.Control.Replays.Peek() is { } request)
        {
            request.Outcome.TrySetResult(await ReplayAsync(request.From, stopping).ConfigureAwait(false));
        }

        if (_failures > 0 && (records.Count > 0 || context.Time.GetElapsedTime(_retriedAt) >= RecoveryTime))
        {
            (_failures, _trouble) = (0, null);
        }
    }

    /// <summary>The offset of each partition's first record that has not been handled.</summary>
    private Dictionary<TopicPartition, OffsetAndMetadata> Progress()
    {
        Dictionary<TopicPartition, OffsetAndMetadata> positions = consumer.Positions();
        dispatcher.HoldBack(positions);
        resets.LeaveOutUnreported(positions);
        return context.Notes.AddTo(positions);
    }

    private void ApplyPauses()
    {
        bool isPaused = context.Control.IsPaused;
        if (isPaused != _wasPaused)
        {
            _wasPaused = isPaused;
            ConsumerServiceLog.PauseChanged(context.Logger, context.Service.Subscription, isPaused ? "paused" : "resumed");
        }

        List<TopicPartition>? pause = null, resume = null;
        foreach (TopicPartition partition in _assigned)
        {
            bool isWanted = !isPaused && dispatcher.Accepts(partition) && !AwaitsTables(partition);
            if (isWanted ? _paused.Remove(partition) : _paused.Add(partition))
            {
                (isWanted ? resume ??= [] : pause ??= []).Add(partition);
            }
        }

        if (pause is not null)
        {
            consumer.Pause(pause);
        }

        if (resume is not null)
        {
            consumer.Resume(resume);
        }

        consumer.KeepFetched(_paused.Count == 0 ? FrozenSet<TopicPartition>.Empty : dispatcher.WaitingForWorkers(_paused));
    }

    /// <summary>A redriven record needs the tables as the partition that it first came from does.</summary>
    private bool AwaitsTables(TopicPartition partition) =>
        Tables is { HasNewPartitions: true } && (Tables.IsNew(partition) || failureTopics.IsRead(partition.Topic));

    private async Task<IReadOnlyDictionary<TopicPartition, long>> ReplayAsync(DateTimeOffset from, CancellationToken stopping)
    {
        TopicPartition[] partitions = [.. _assigned.Where(partition => !failureTopics.IsRead(partition.Topic))];
        Dictionary<TopicPartition, long> offsets = [];
        foreach (TopicPartition partition in partitions)
        {
            offsets[partition] = await consumer.PositionAsync(partition, stopping).ConfigureAwait(false);
        }

        long timestamp = Math.Max(0, from.ToUnixTimeMilliseconds());
        var found = await consumer.OffsetsForTimesAsync(partitions.ToDictionary(static partition => partition, _ => timestamp), stopping).ConfigureAwait(false);
        await dispatcher.DrainAsync(partitions, DrainReason.Handover, () => commits.BeginIfDue(Progress)).ConfigureAwait(false);
        var unfinished = offsets.ToDictionary(static pair => pair.Key, static pair => new OffsetAndMetadata(pair.Value));
        dispatcher.HoldBack(unfinished);
        foreach (TopicPartition partition in partitions)
        {
            offsets[partition] = Math.Min(unfinished[partition].Offset, found.GetValueOrDefault(partition)?.Offset ?? long.MaxValue);
            consumer.Seek(partition, offsets[partition]);
        }

        dispatcher.Forget(partitions);
        await commits.CommitAsync(Progress(), stopping).ConfigureAwait(false);
        ConsumerServiceLog.Replaying(context.Logger, from, string.Join(", ", offsets.Select(static pair => $"{pair.Key}@{pair.Value}")));
        return offsets;
    }

    private async Task ReleaseAsync(IReadOnlyCollection<TopicPartition> partitions, DrainReason reason)
    {
        if (_isClosing)
        {
            return;
        }

        await dispatcher.DrainAsync(partitions, reason, CommitUnlessLost).ConfigureAwait(false);
        if (reason != DrainReason.Lost)
        {
            await commits.FlushAsync(Progress(), isClosing: false).ConfigureAwait(false);
        }

        foreach (TopicPartition partition in partitions)
        {
            Tables?.OnReleased(partition, commits.OffsetOf(partition));
        }

        dispatcher.Forget(partitions);
        commits.Forget(partitions);
        _assigned.ExceptWith(partitions);
        _paused.ExceptWith(partitions);

        void CommitUnlessLost()
        {
            if (reason != DrainReason.Lost)
            {
                commits.BeginIfDue(Progress);
            }
        }
    }

    private async Task CloseAsync(DrainReason reason)
    {
        _isClosing = true;
        context.Control.Replays.Close();
        using (context)
        using (Tables)
        {
            await using (dispatcher.ConfigureAwait(false))
            {
                try
                {
                    await dispatcher.DrainAsync([.. _assigned], reason, () => commits.BeginIfDue(Progress)).ConfigureAwait(false);
                    await resets.ReportAsync(consumer, context.Abort).ConfigureAwait(false);
                    await commits.FlushAsync(Progress(), isClosing: true).ConfigureAwait(false);
                }
                finally
                {
                    CloseOptions close = context.Abort.IsCancellationRequested ? new() { Timeout = ServiceContext.LastRequestTime } : new();
                    await consumer.CloseAsync(close).ConfigureAwait(false);
                }
            }
        }
    }
}
