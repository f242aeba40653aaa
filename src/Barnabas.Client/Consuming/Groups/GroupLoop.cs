using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// Drives a membership: sends its requests to the coordinator, one at a time, and calls it again when its next step is due. Runs as one loop from the first
/// subscription until the consumer is closed. <see cref="Gate"/> guards the membership.
/// </summary>
internal sealed class GroupLoop(
    ConsumerOptions options, ClusterClient cluster, WantedTopics wanted, IGroupMembership membership, Backoff backoff, LoopSignal poll, ILogger logger)
    : BackgroundLoop(options.Time, "Kafka group")
{
    /// <summary>
    /// Timeout for leaving the group. It is enough to find a coordinator that has moved; one that cannot be reached removes the member when its session times
    /// out.
    /// </summary>
    private const int MaxLeaveMs = 5000;

    /// <summary>
    /// Extra time to wait for a JoinGroup response, for which the coordinator may need the whole rebalance timeout (<c>max.poll.interval.ms</c>).
    /// </summary>
    private const int JoinSlackMs = 5000;

    /// <summary>If a rebalance takes longer, other brokers are asked now and then whether the coordinator has moved.</summary>
    private const int UsualRebalanceMs = 5000;

    private readonly TimeSpan _joinTimeout = TimeSpan.FromMilliseconds(Math.Max(options.RequestTimeoutMs, options.MaxPollIntervalMs + (long)JoinSlackMs));
    private volatile Exception? _failure;
    private bool _awaitsInstance;

    /// <summary>How often the application has left the group. Changed under <see cref="Gate"/>.</summary>
    private volatile int _leaves;
    private string[] _groupTopics = [];

    /// <summary>Completes when the membership's request in flight has been answered. Guarded by <see cref="Gate"/>.</summary>
    private TaskCompletionSource _answered = new();

    public Lock Gate { get; } = new();

    /// <summary>When the last request was sent that the coordinator has accepted. Guarded by <see cref="Gate"/>.</summary>
    public long? ConfirmedMs { get; private set; }

    /// <summary>Call when the membership may have something to do. The first call starts the loop.</summary>
    public void Wake()
    {
        Start(cluster);
        Wakeup.Signal();
    }

    /// <exception cref="KafkaException">The loop has stopped because of a bug in this client, so the consumer takes no further part in the group.</exception>
    public void ThrowIfFailed()
    {
        if (_failure is { } failure)
        {
            throw new KafkaException(ErrorCode.UnknownServerError, $"The consumer has stopped taking part in group {options.GroupId}: {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Leaves the group. Until the coordinator is notified, the other members wait for this one, at worst until its session times out. So the request is
    /// retried if the coordinator moves or the connection is lost.
    /// </summary>
    public async Task LeaveAsync(GroupMembershipOperation operation, string reason, CancellationToken cancellation)
    {
        using var bound = new CancellationTokenSource(TimeSpan.FromMilliseconds(MaxLeaveMs), options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellation);
        await WaitForMemberIdAsync(either.Token).ConfigureAwait(false);
        MembershipStep.Ask? leave;
        lock (Gate)
        {
            leave = membership.Leave(operation, reason);
            _leaves++;
            FollowGroupTopics();
        }

        if (leave is null)
        {
            return;
        }

        try
        {
            for (int attempt = 1; !await TryLeaveAsync(leave, either.Token).ConfigureAwait(false); attempt++)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(backoff.After(attempt)), options.Time, either.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is KafkaException or ProtocolException or OperationCanceledException)
        {
            GroupLog.LeaveFailed(logger, options.GroupId!, e.Message);
        }
    }

    protected override void Fail(Exception cause)
    {
        ConsumerLog.LoopFailed(logger, cause);
        _failure = cause;
        poll.Signal();
    }

    protected override async Task RunAsync()
    {
        while (!IsStopping)
        {
            MembershipStep step;
            bool needsMetadata;
            string[] newTopics;
            int leaves;
            lock (Gate)
            {
                membership.OnMetadata(cluster.View, Now);
                step = membership.Next(Now);
                leaves = _leaves;
                _answered = step is MembershipStep.Ask ? new(TaskCreationOptions.RunContinuationsAsynchronously) : _answered;
                needsMetadata = membership.NeedsMetadata;
                newTopics = FollowGroupTopics();
            }

            if (newTopics.Length > 0)
            {
                cluster.AddTopics(newTopics);
            }

            // There may be a rebalance or an error, which only a poll can hand to the application.
            poll.Signal();
            if (step is MembershipStep.Ask ask)
            {
                await AskAsync(ask, leaves).ConfigureAwait(false);
                _answered.SetResult();
                continue;
            }

            long wait = ((MembershipStep.WaitUntil)step).Ms - Now;
            if (needsMetadata)
            {
                // The loop wakes when the metadata arrives.
                cluster.RequestUpdate();
            }

            await Wakeup.WaitAsync(wait).ConfigureAwait(false);
        }
    }

    /// <summary>Keeps the topics of the whole group in the metadata. Returns them if they have changed, else none. Called under <see cref="Gate"/>.</summary>
    private string[] FollowGroupTopics()
    {
        if (membership.GroupTopics.SequenceEqual(_groupTopics))
        {
            return [];
        }

        _groupTopics = [.. membership.GroupTopics];
        wanted.SetOfGroup(_groupTopics);
        return _groupTopics;
    }

    private async Task AskAsync(MembershipStep.Ask ask, int leaves)
    {
        try
        {
            long sentMs = Now;
            IResponse response = await SendAsync(ask with { Request = UnlessLeft }, Stopping).ConfigureAwait(false);
            ErrorCode error = ErrorOf(response);
            if (error.Facts.RefreshesCoordinator)
            {
                cluster.ForgetCoordinator(CoordinatorType.Group, options.GroupId!);
            }

            bool awaitsInstance;
            lock (Gate)
            {
                membership.OnResponse(ask, response, Now);
                ConfirmedMs = error is ErrorCode.None or ErrorCode.RebalanceInProgress ? sentMs : ConfirmedMs;
                awaitsInstance = membership.AwaitsInstance;
            }

            if (awaitsInstance && !_awaitsInstance)
            {
                GroupLog.AwaitsInstance(logger, options.GroupId!, options.GroupInstanceId!);
            }

            _awaitsInstance = awaitsInstance;
        }
        catch (KafkaException e)
        {
            cluster.ForgetCoordinator(CoordinatorType.Group, options.GroupId!);
            GroupLog.RequestFailed(logger, options.GroupId!, ask.Key, e.Message);
            lock (Gate)
            {
                membership.OnFailure(ask, e, Now);
            }
        }

        // Finding the coordinator and connecting take time. A join that followed the leave would hold partitions until its session times out.
        IRequest UnlessLeft(short version)
        {
            IRequest request = ask.Request(version);
            return leaves != _leaves && request is JoinGroupRequest or ConsumerGroupHeartbeatRequest { MemberEpoch: 0 }
                ? throw new KafkaException(ErrorCode.UnknownMemberId, "The consumer left the group before the request was sent.")
                : request;
        }
    }

    /// <summary>
    /// Waits for a pending request for a member id. The coordinator registers the new id as a pending member, and the whole group waits for it to join
    /// (KIP-394), so a consumer that leaves at this moment needs the id to leave with. The response comes immediately.
    /// </summary>
    private async Task WaitForMemberIdAsync(CancellationToken cancellation)
    {
        Task answered;
        lock (Gate)
        {
            answered = membership.AwaitsMemberId ? _answered.Task : Task.CompletedTask;
        }

        await answered.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>False if another attempt may succeed.</summary>
    private async Task<bool> TryLeaveAsync(MembershipStep.Ask leave, CancellationToken cancellation)
    {
        try
        {
            ErrorCode error = ErrorOf(await SendAsync(leave, cancellation).ConfigureAwait(false));
            if (!error.IsRetriable)
            {
                // A member that the coordinator does not know has already left.
                return true;
            }
        }
        catch (KafkaException e) when (e.IsRetriable)
        {
            GroupLog.RequestFailed(logger, options.GroupId!, leave.Key, e.Message);
        }

        cluster.ForgetCoordinator(CoordinatorType.Group, options.GroupId!);
        return false;
    }

    private static ErrorCode ErrorOf(IResponse response) => response switch
    {
        ConsumerGroupHeartbeatResponse heartbeat => heartbeat.ErrorCode,
        JoinGroupResponse join => join.ErrorCode,
        SyncGroupResponse sync => sync.ErrorCode,
        HeartbeatResponse heartbeat => heartbeat.ErrorCode,
        LeaveGroupResponse leave => leave.ErrorCode,
        _ => throw new ArgumentException($"{response.ApiKey} is not a group membership request.", nameof(response)),
    };

    private async Task<IResponse> SendAsync(MembershipStep.Ask ask, CancellationToken cancellation)
    {
        int node = await cluster.FindCoordinatorAsync(CoordinatorType.Group, options.GroupId!, cancellation).ConfigureAwait(false);
        long heldMs = ask.Key is ApiKey.JoinGroup or ApiKey.SyncGroup ? UsualRebalanceMs : 0;
        using IDisposable? watch = cluster.WatchCoordinator(CoordinatorType.Group, options.GroupId!, node, heldMs);
        return ask.Key switch
        {
            ApiKey.ConsumerGroupHeartbeat => await SendAsync<ConsumerGroupHeartbeatResponse>(node, ask, null, cancellation).ConfigureAwait(false),
            ApiKey.JoinGroup => await SendAsync<JoinGroupResponse>(node, ask, _joinTimeout, cancellation).ConfigureAwait(false),
            ApiKey.SyncGroup => await SendAsync<SyncGroupResponse>(node, ask, _joinTimeout, cancellation).ConfigureAwait(false),
            ApiKey.Heartbeat => await SendAsync<HeartbeatResponse>(node, ask, null, cancellation).ConfigureAwait(false),
            ApiKey.LeaveGroup => await SendAsync<LeaveGroupResponse>(node, ask, null, cancellation).ConfigureAwait(false),
            _ => throw new ArgumentException($"{ask.Key} is not a group membership request.", nameof(ask)),
        };
    }

    /// <summary>
    /// Leaves the response's buffer to the garbage collector instead of returning it, because JoinGroup and SyncGroup responses refer to bytes in it that are
    /// read later. These responses are rare.
    /// </summary>
    private async Task<TResponse> SendAsync<TResponse>(int node, MembershipStep.Ask ask, TimeSpan? timeout, CancellationToken cancellation)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
        (await cluster.AskAsync(node, ask.Key, version => (IRequest<TResponse>)ask.Request(version), cancellation, timeout: timeout, isCoordination: true).ConfigureAwait(false)).Response;
}
