using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

/// <summary>
/// The consumer's background loop, which finds positions and fetches ahead of the polls. <see cref="PositionMachine"/> and <see cref="FetchMachine"/> decide
/// what to do, under the lock of the <see cref="Assignment"/>. The loop wakes whenever the application's thread or a response has changed something.
/// </summary>
internal sealed class ConsumerLoop(
    ConsumerOptions options,
    ClusterClient cluster,
    WantedTopics wanted,
    Assignment assignment,
    FetchMachine fetches,
    PositionMachine positions,
    OffsetFinder finder,
    CommittedOffsets committed,
    Func<MemberIdentity> member,
    ConsumerMetrics metrics,
    LoopSignal poll,
    ILogger logger) : BackgroundLoop(options.Time, "Kafka consumer")
{
    /// <summary>Later versions identify topics by id only.</summary>
    private const short LastFetchVersionWithNames = 12;

    private readonly HashSet<Task> _underWay = [];
    private readonly Lock _underWayGate = new();
    private volatile Exception? _failure;
    private string[] _topics = [];

    /// <summary>The <see cref="Assignment.Generation"/> that the topics are from.</summary>
    private int _generation;

    /// <summary>Call after a change to the partitions, their positions or the room in the buffer. The first call starts the loop.</summary>
    public void Wake()
    {
        Start(cluster);
        Wakeup.Signal();
    }

    /// <exception cref="KafkaException">The loop has stopped because of a bug in this client, and nothing more will be fetched.</exception>
    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            throw new KafkaException(ErrorCode.UnknownServerError, $"The consumer has stopped after an internal error: {failure.Message}", failure);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        Task[] left;
        lock (_underWayGate)
        {
            left = [.. _underWay];
        }

        // Only their completion matters here: cancellation is expected, and failures have been logged.
        await Task.WhenAll(left).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (assignment.Gate)
        {
            fetches.Clear();
        }

        await base.DisposeAsync().ConfigureAwait(false);
    }

    protected override async Task RunAsync()
    {
        while (!IsStopping)
        {
            await Wakeup.WaitAsync(Step()).ConfigureAwait(false);
        }
    }

    protected override void Fail(Exception cause)
    {
        ConsumerLog.LoopFailed(logger, cause);
        _failure = cause;
        poll.Signal();
    }

    /// <summary>Starts every request that can be started. Returns the milliseconds until there may be more to do if nothing happens before.</summary>
    private long Step()
    {
        FollowTopics();
        ClusterView view = cluster.View;
        List<(PartitionState, int)> unknown;
        List<(int Leader, List<(PartitionState, int)> Partitions)> reset, validated;
        List<PlannedFetch> planned;
        bool isLeaderless;
        bool needsPoll;
        long waitMs;
        lock (assignment.Gate)
        {
            long now = Now;
            unknown = Asked(positions.WithoutPosition(now));
            reset = Asked(positions.ToReset(view, now));
            validated = Asked(positions.ToValidate(view, now));
            planned = fetches.Plan(view, now);
            needsPoll = fetches.NeedsPoll;
            isLeaderless = assignment.Active.Any(state => !state.IsInFlight && view.LeaderOf(state.Partition) is null && view.FindTopic(state.Partition.Topic) is null or { Error: ErrorCode.None } or { Error.IsRetriable: true });
            waitMs = Math.Min(positions.NextLookMs(now), fetches.NextLookMs(now)) - now;
        }

        if (needsPoll)
        {
            poll.Signal();
        }

        if (unknown.Count > 0)
        {
            Track(LookUpCommittedAsync(unknown));
            // The leaders are needed as soon as the coordinator has responded.
            cluster.BeginConnecting(unknown.Select(one => view.LeaderOf(one.Item1.Partition)).OfType<BrokerNode>().Distinct());
        }

        foreach (var (leader, partitions) in reset)
        {
            Track(ResetAsync(leader, partitions, view));
        }

        foreach (var (leader, partitions) in validated)
        {
            Track(ValidateAsync(leader, partitions, view));
        }

        foreach (PlannedFetch fetch in planned)
        {
            Track(FetchAsync(fetch, view));
        }

        if (cluster.CheckFencingIfDue(Stopping) is { } check)
        {
            Track(check);
        }

        if (isLeaderless)
        {
            // The loop wakes when the metadata arrives.
            cluster.RequestUpdate();
        }

        return waitMs;
    }

    private static List<(PartitionState State, int Version)> Asked(IEnumerable<PartitionState> states) => [.. states.Select(static state => (state, state.Version))];

    private static List<(int Leader, List<(PartitionState State, int Version)> Partitions)> Asked(IEnumerable<IGrouping<int, PartitionState>> byLeader) =>
        [.. byLeader.Select(static leader => (leader.Key, Asked((IEnumerable<PartitionState>)leader)))];

    /// <summary>Adds the topics of the assigned partitions to the metadata.</summary>
    private void FollowTopics()
    {
        string[] topics;
        lock (assignment.Gate)
        {
            if (_generation == assignment.Generation)
            {
                return;
            }

            _generation = assignment.Generation;
            topics = [.. assignment.Partitions.Select(static partition => partition.Topic).Distinct().Order(StringComparer.Ordinal)];
        }

        if (!topics.AsSpan().SequenceEqual(_topics))
        {
            _topics = topics;
            wanted.SetAssigned(topics);
            // The loop wakes when the metadata arrives, and asks again while a partition has no leader.
            cluster.AddTopics(topics);
        }
    }

    private void Track(Task task)
    {
        lock (_underWayGate)
        {
            _underWay.Add(task);
        }

        _ = UntrackAsync(task);
    }

    private async Task UntrackAsync(Task task)
    {
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (task.IsFaulted && !IsStopping)
        {
            // A bug in this client. The partitions of the request would stay in flight forever, so the consumer fails instead.
            Fail(task.Exception!.InnerException!);
        }

        lock (_underWayGate)
        {
            _underWay.Remove(task);
        }
    }

    private async Task FetchAsync(PlannedFetch planned, ClusterView view)
    {
        var outcome = FetchOutcome.None;
        try
        {
            using IDisposable? watch = cluster.WatchLeader(planned.Node, view, planned.Overtakes ? 0 : options.FetchMaxWaitMs);
            long start = options.Time.GetTimestamp();
            short highest = planned.HasTopicIds ? short.MaxValue : LastFetchVersionWithNames;
            Func<short, IRequest<FetchResponse>> request = version => planned.Request(options, version);
            var answer = await (planned.Overtakes
                ? cluster.AskPastFetchAsync(planned.Node, ApiKey.Fetch, request, highest, Stopping)
                : cluster.AskDirectlyAsync(planned.Node, ApiKey.Fetch, request, highest, Stopping)).ConfigureAwait(false);
            metrics.OnFetched(planned.Node, answer.Response, options.Time.GetElapsedTime(start));
            Learn(answer.Response);
            LogRefusals(planned, answer.Response);
            lock (assignment.Gate)
            {
                outcome = fetches.OnResponse(planned, answer, cluster.View, Now);
            }
        }
        catch (Exception e) when (e is KafkaException or ProtocolException or OperationCanceledException)
        {
            if (!IsStopping)
            {
                ConsumerLog.FetchFailed(logger, planned.Node, e.Message);
            }

            lock (assignment.Gate)
            {
                outcome = fetches.OnFailure(planned, e as KafkaException, Now);
            }
        }

        if (outcome.HasFlag(FetchOutcome.RefreshMetadata))
        {
            cluster.Suspect(planned.Node);
            cluster.RequestUpdate();
        }

        if (outcome.HasFlag(FetchOutcome.WakePoll))
        {
            poll.Signal();
        }

        Wakeup.SignalHere();
    }

    private void LogRefusals(PlannedFetch planned, FetchResponse response)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                if (partition.ErrorCode != ErrorCode.None)
                {
                    string name = topic.Topic.Length > 0 ? topic.Topic : cluster.View.NameOf(topic.TopicId) ?? KafkaUuid.ToText(topic.TopicId);
                    ConsumerLog.FetchRefused(logger, new(name, partition.PartitionIndex), planned.Node, partition.ErrorCode);
                }
            }
        }
    }

    /// <summary>A broker that rejects a fetch because it is not the leader reports the current leaders (KIP-951): adds them to the metadata.</summary>
    private void Learn(FetchResponse response)
    {
        if (response.NodeEndpoints is { Count: > 0 } nodes)
        {
            cluster.Learn(LeaderHints.In(response, cluster.View), nodes.ToDictionary(static node => node.NodeId, static node => new BrokerNode(node.NodeId, node.Host, node.Port, node.Rack)));
        }
    }

    private Task LookUpCommittedAsync(List<(PartitionState State, int Version)> asked) => AskAsync(asked, async cancellation =>
    {
        TopicPartition[] partitions = [.. asked.Select(static a => a.State.Partition)];

        // A dead member's open transaction keeps the offsets of its partitions unknown for a minute. The other partitions go on.
        HashSet<TopicPartition> unstable = [];
        var found = await committed.FetchAsync(partitions, member, cancellation, unstable).ConfigureAwait(false);
        if (options.ResetPolicy is { } policy && policy.OnCommitted([.. partitions.Except(unstable)], found))
        {
            policy.OnGroupOffsets(await committed.FetchAsync(null, member, cancellation).ConfigureAwait(false));
        }

        lock (assignment.Gate)
        {
            positions.OnCommitted(asked.FindAll(one => !unstable.Contains(one.State.Partition)), found, Now);
            positions.OnUnanswered(asked.FindAll(one => unstable.Contains(one.State.Partition)), Now);
        }
    });

    private Task ResetAsync(int leader, List<(PartitionState State, int Version)> asked, ClusterView view) => AskAsync(asked, async cancellation =>
    {
        var places = asked.ToDictionary(static one => one.State.Partition, static one => one.State.ResetTo);
        var found = await finder.FindPlacesOnceAsync(leader, places, view, cancellation).ConfigureAwait(false);
        foreach (var (partition, place) in found)
        {
            ConsumerLog.Found(logger, partition, place.Offset, place.Error);
        }

        List<PositionReset> resets;
        lock (assignment.Gate)
        {
            resets = positions.OnFound(asked, found, Now, view);
            resets.ForEach(reset => options.ResetPolicy?.OnReset(reset));
        }

        foreach (PositionReset reset in resets.Where(static reset => reset.Cause != ResetCause.NoOffset))
        {
            ConsumerLog.PositionMoved(logger, reset.Partition, reset.From, reset.To);
        }
    });

    private Task ValidateAsync(int leader, List<(PartitionState State, int Version)> asked, ClusterView view) => AskAsync(asked, async cancellation =>
    {
        var ends = await finder.FindEndsOnceAsync(leader, asked.Select(static a => KeyValuePair.Create(a.State.Partition, (long)(a.State.FetchPosition.LeaderEpoch ?? -1))), view, cancellation).ConfigureAwait(false);
        lock (assignment.Gate)
        {
            positions.OnEpochEnds(asked, ends, view, Now);
        }
    });

    private async Task AskAsync(List<(PartitionState State, int Version)> asked, Func<CancellationToken, Task> ask)
    {
        using var bound = new CancellationTokenSource(TimeSpan.FromMilliseconds(options.DefaultApiTimeoutMs), options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, Stopping);
        try
        {
            await ask(either.Token).ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            Failed(e);
        }
        catch (OperationCanceledException e)
        {
            Failed(new KafkaException(ErrorCode.RequestTimedOut, "The position lookup timed out.", e));
        }

        poll.Signal();
        Wakeup.Signal();

        void Failed(KafkaException failure)
        {
            lock (assignment.Gate)
            {
                positions.OnFailure(asked, failure, Now);
            }
        }
    }
}
