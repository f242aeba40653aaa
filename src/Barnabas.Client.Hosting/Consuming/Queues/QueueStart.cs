using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Handling;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Starts a new group at its oldest job, also on brokers with another default. With <c>latest</c>, sees to it that the queue gets
/// every job that is sent after its host has started. Left alone, the brokers would start at the end that a partition has at
/// its first fetch, which comes seconds later. Owned by the service's loop.
/// </summary>
internal sealed class QueueStart(QueueSettings settings, StartDelay delay, HandlingContext context) : IAsyncDisposable
{
    /// <summary>A new cluster first has to create its internal topics.</summary>
    private static readonly TimeSpan MaxNewGroupTime = TimeSpan.FromMinutes(1);

    private readonly AdminClient _admin = SideClients.AdminLike(context.Client);
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _startedMs = context.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private volatile bool _hasHostStarted;
    private TopicPartition[] _withoutStart = [];
    private bool _hasAllStarts;

    public IInbox? Inbox { get; init; }

    public QueueSettings Settings => settings;

    private bool MayStartAtEnd => settings[QueueSettings.ResetKey] is null or "latest";

    public async Task DelayHostAsync(CancellationToken cancellation)
    {
        await delay.WaitAsync(_done.Task, _admin.Cluster, cancellation).ConfigureAwait(false);
        _hasHostStarted = true;
    }

    public async Task BeforeJoinAsync(CancellationToken stopping)
    {
        // Connects even while the declared topics are missing, so that an outage shows.
        _admin.Cluster.RequestUpdate();
        await context.AwaitDeclaredTopicsAsync(stopping).ConfigureAwait(false);
        await context.RetryAsync("read its group's settings", () => settings.ApplyAsync(_admin, stopping), stopping).ConfigureAwait(false);

        // The service may lack the right to set the value, or the new value may not have reached the leaders yet.
        if (settings is { Reset: "latest" } or { Reset: "earliest", WasResetInEffect: false })
        {
            await TryAsync(StartNewGroupAsync, MaxNewGroupTime, stopping).ConfigureAwait(false);
        }

        if (MayStartAtEnd)
        {
            await TryAsync(FindNewTopicsAsync, StartDelay.Max, stopping).ConfigureAwait(false);
        }

        // A group that has yet to get its start would skip the jobs that are sent during the wait.
        if (Inbox is { } inbox && (_hasAllStarts || !MayStartAtEnd))
        {
            await AwaitInboxAsync(inbox, stopping).ConfigureAwait(false);
        }
    }

    public async Task AfterJoinAsync(CancellationToken stopping)
    {
        if (MayStartAtEnd && !_done.Task.IsCompleted)
        {
            await TryAsync(AwaitStartOffsetsAsync, StartDelay.Max, stopping).ConfigureAwait(false);
        }

        await DisposeAsync().ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => _done.TrySetResult() ? _admin.DisposeAsync() : ValueTask.CompletedTask;

    /// <summary>On Apache Kafka, a job that is taken during an outage loses a delivery at each restart.</summary>
    private async Task AwaitInboxAsync(IInbox inbox, CancellationToken stopping)
    {
        const string Action = "take jobs while a dependency is down";
        using Waits.Call wait = context.Waits.Begin(Action);
        for (int attempt = 1; await FindOutageAsync(inbox).ConfigureAwait(false) is { } outage; attempt++)
        {
            wait.Failure = outage;
            ConsumerServiceLog.WillRetry(context.Logger, outage, Action, attempt);

            // Lets the host go on, because a later service may be the one that creates the table.
            await DisposeAsync().ConfigureAwait(false);
            await Task.Delay(context.BackoffAfter(attempt), context.Time, stopping).ConfigureAwait(false);
        }
    }

    private async Task<OutageException?> FindOutageAsync(IInbox inbox)
    {
        AsyncServiceScope scope = context.Scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            try
            {
                await inbox.CheckAsync(scope.ServiceProvider).ConfigureAwait(false);
                return null;
            }
            catch (OutageException outage)
            {
                return outage;
            }
        }
    }

    /// <summary>One partition that is offline must not keep the service from the others.</summary>
    private async Task TryAsync(Func<CancellationToken, Task> step, TimeSpan timeout, CancellationToken stopping)
    {
        using var bound = new CancellationTokenSource(timeout, TimeProvider.System);
        using CancellationTokenRegistration link = stopping.Register(bound.Cancel);
        try
        {
            await step(bound.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KafkaException or OperationCanceledException)
        {
            if (!stopping.IsCancellationRequested)
            {
                QueueLog.StartUnknown(context.Logger, failure, context.Group);
            }
        }
    }

    /// <summary>Setting offsets discards a group's progress, so it is only done if the group does not exist.</summary>
    private async Task StartNewGroupAsync(CancellationToken cancellation)
    {
        if (await SubscriptionsAsync(cancellation).ConfigureAwait(false) is not null)
        {
            return;
        }

        TopicPartition[] partitions = await PartitionsAsync(cancellation).ConfigureAwait(false);
        var oldest = await OffsetsAsync(partitions, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        var starts = settings.Reset == "latest" ? await EndsAtHostStartAsync(partitions, cancellation).ConfigureAwait(false) : oldest;
        foreach (TopicPartition partition in partitions.Where(partition => context.IsNewTopic(partition.Topic)))
        {
            starts[partition] = oldest[partition];
        }

        // If the group is still missing, these offsets also precede the start of any other instance that does the same.
        if (starts.Count == 0 || await SubscriptionsAsync(cancellation).ConfigureAwait(false) is not null)
        {
            return;
        }

        var outcomes = await _admin.AlterShareGroupOffsetsAsync(context.Group, starts, cancellation: cancellation).ConfigureAwait(false);
        foreach (var (partition, start) in starts)
        {
            if (outcomes[partition].Error is { } refusal)
            {
                // Usually another instance has joined. The wait after the join covers these partitions.
                QueueLog.NotInspected(context.Logger, refusal, context.Group);
            }
            else if (start > oldest[partition])
            {
                context.Outcomes.Skipped(partition, oldest[partition], start - 1, start - oldest[partition], SkipReason.Reset);
            }
        }
    }

    /// <summary>If the host has not waited, only the jobs' timestamps tell which were sent after its start.</summary>
    private async Task<Dictionary<TopicPartition, long>> EndsAtHostStartAsync(TopicPartition[] partitions, CancellationToken cancellation)
    {
        var ends = await OffsetsAsync(partitions, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        if (!_hasHostStarted)
        {
            return ends;
        }

        var sent = await OffsetsAsync(partitions, OffsetSpec.ForTimestamp(Math.Max(0, _startedMs)), cancellation).ConfigureAwait(false);
        return ends.ToDictionary(static end => end.Key, end => sent[end.Key] < 0 ? end.Value : Math.Min(end.Value, sent[end.Key]));
    }

    /// <summary>Finds the topics whose start the brokers will choose. They start an added partition at its beginning.</summary>
    private async Task FindNewTopicsAsync(CancellationToken cancellation)
    {
        TopicPartition[] partitions = await PartitionsAsync(cancellation).ConfigureAwait(false);
        TopicPartition[] open = await WithoutStartAsync(partitions, cancellation).ConfigureAwait(false);
        HashSet<string> begun = [.. partitions.Except(open).Select(static partition => partition.Topic)];
        open = Array.FindAll(open, partition => !begun.Contains(partition.Topic));
        _withoutStart = open;
        _hasAllStarts = begun.IsSupersetOf(context.Service.Topics);

        var oldest = await OffsetsAsync(open, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        var ends = await OffsetsAsync(open, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        foreach (var (partition, end) in ends.Where(end => end.Value > oldest[end.Key]))
        {
            QueueLog.OlderJobs(context.Logger, context.Group, partition, end - oldest[partition]);
        }
    }

    /// <summary>A topic that is missing needs only a subscriber, to be read from its beginning.</summary>
    private async Task AwaitStartOffsetsAsync(CancellationToken cancellation)
    {
        while (context.Service.Topics.Except(await SubscriptionsAsync(cancellation).ConfigureAwait(false) ?? []).Any())
        {
            await Task.Delay(StartDelay.CheckInterval, TimeProvider.System, cancellation).ConfigureAwait(false);
        }

        TopicPartition[] open = _withoutStart;
        while (open.Length > 0)
        {
            await Task.Delay(StartDelay.CheckInterval, TimeProvider.System, cancellation).ConfigureAwait(false);
            open = await WithoutStartAsync(open, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>The topics of the group's members; null if the group does not exist.</summary>
    private async Task<string[]?> SubscriptionsAsync(CancellationToken cancellation)
    {
        var group = (await _admin.DescribeShareGroupsAsync([context.Group], cancellation: cancellation).ConfigureAwait(false))[context.Group];
        return group.Error?.Code == ErrorCode.GroupIdNotFound ? null : [.. group.Value.Members.SelectMany(static member => member.SubscribedTopics)];
    }

    private async Task<TopicPartition[]> PartitionsAsync(CancellationToken cancellation) =>
    [
        .. from topic in await _admin.DescribeTopicsAsync(context.Service.Topics, cancellation: cancellation).ConfigureAwait(false)
           where topic.Value.Error?.Code != ErrorCode.UnknownTopicOrPartition
           from index in Enumerable.Range(0, topic.Value.Value.Partitions.Length)
           select new TopicPartition(topic.Key, index),
    ];

    private async Task<TopicPartition[]> WithoutStartAsync(TopicPartition[] partitions, CancellationToken cancellation)
    {
        var starts = await _admin.ListShareGroupOffsetsAsync(context.Group, partitions, cancellation: cancellation).ConfigureAwait(false);
        return Array.FindAll(partitions, partition => !starts.TryGetValue(partition, out var start) || (start.IsSuccess && start.Value is null));
    }

    private async Task<Dictionary<TopicPartition, long>> OffsetsAsync(TopicPartition[] partitions, OffsetSpec spec, CancellationToken cancellation)
    {
        var wanted = partitions.ToDictionary(static partition => partition, _ => spec);
        var found = await _admin.ListOffsetsAsync(wanted, cancellation: cancellation).ConfigureAwait(false);
        return found.EnsureSuccess().ToDictionary(static pair => pair.Key, static pair => pair.Value.Offset);
    }
}
