using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>
/// The state of a share consumer apart from its membership: routes the assigned partitions to sessions with their leaders, and decides which requests to send.
/// Pure logic, guarded by the loop's lock.
/// </summary>
internal sealed class ShareMachine(ShareContext context)
{
    private readonly Dictionary<int, ShareSession> _sessions = [];
    private IReadOnlyList<PartitionId> _assignment = [];
    private ClusterView? _routed;
    private Outage? _unrouted;
    private CommitRound _round = new();

    public DeliveryQueue Queue { get; } = new(context.Options.MaxPollRecords, context.Options.Prefetch);

    public IReadOnlySet<string> Subscription { get; private set; } = new HashSet<string>();

    public bool IsClosing { get; private set; }

    /// <summary>Whether the consumer is closing, and no session is left.</summary>
    public bool IsClosed => IsClosing && _sessions.Count == 0;

    /// <summary>Whether the consumer should be out of its group, because the application has stopped reading.</summary>
    public bool IsInactive { get; private set; }

    /// <summary>Whether the application waits for the end of an outage; null if it never says so.</summary>
    public bool? IsPaused { get; set; }

    private IEnumerable<RecordLock> OpenLocks => _sessions.Values
        .SelectMany(static session => session.Partitions)
        .SelectMany(static partition => partition.Locks)
        .Where(static held => held.IsOpen);

    /// <summary>The application reads or subscribes. Returns whether the consumer has to join its group again.</summary>
    public bool Activate(long nowMs)
    {
        Queue.LastActiveMs = nowMs;
        if (!IsInactive)
        {
            return false;
        }

        IsInactive = false;
        _unrouted = null;
        _routed = null;
        return true;
    }

    /// <summary>Applies <c>max.poll.interval.ms</c>, and returns <see cref="IsInactive"/>.</summary>
    public bool CheckActivity(long nowMs)
    {
        if (IsInactive || Queue.HasReaders || nowMs - Queue.LastActiveMs < context.Options.MaxPollIntervalMs
            || (context.Options.RenewsDeliveries && OpenLocks.Any(static held => held.IsDelivered)))
        {
            return IsInactive;
        }

        IsInactive = true;
        ShareLog.Inactive(context.Logger, context.Group, context.Options.MaxPollIntervalMs);
        foreach (RecordLock held in OpenLocks.Where(static held => !held.IsDelivered))
        {
            Settle(held, AcknowledgeType.Release, isAwaited: false, nowMs);
        }

        return true;
    }

    /// <summary>Continues "The consumer" with what has kept it from records for some time; null if nothing has.</summary>
    public string? FindStall(long nowMs) => IsInactive || IsClosing
        ? null
        : _unrouted?.ReasonAt(nowMs)
            ?? _sessions.Values.Select(session => session.FindStall(nowMs)).FirstOrDefault(static reason => reason is not null);

    public void Subscribe(IReadOnlySet<string> topics) => (Subscription, _routed) = (topics, null);

    public void Assign(IReadOnlyList<PartitionId> assignment) => (_assignment, _routed) = (assignment, null);

    public void Close()
    {
        (IsClosing, _routed) = (true, null);
        Queue.Close(null);
    }

    /// <summary>Ends all locks and readers without a word to the brokers.</summary>
    public void Abort(KafkaException reason)
    {
        foreach (ShareSession session in _sessions.Values)
        {
            session.Reset(reason);
        }

        _sessions.Clear();
        Queue.Close(reason);
    }

    /// <summary>Adds the requests to send now to <paramref name="calls"/>.</summary>
    /// <returns>When to call this again at the latest, and whether the metadata lacks the leader of an assigned partition.</returns>
    public (long NextMs, bool NeedsMetadata) Step(ClusterView view, List<ShareCall> calls, long nowMs)
    {
        bool needsMetadata = !ReferenceEquals(view, _routed) && !Route(view, nowMs);
        int wanted = Queue.Wanted(nowMs);
        Dictionary<ShareSession, FetchGrant> grants = FetchPlan.Divide(_sessions.Values, wanted, context.Options, nowMs);
        bool takeTurns = wanted > 0 && _sessions.Count > 1 && context.Options.ShareAcquireMode == ShareAcquireMode.RecordLimit;
        long next = takeTurns ? nowMs + FetchPlan.TurnMs : long.MaxValue;
        foreach (ShareSession session in _sessions.Values)
        {
            session.IsPaused = IsPaused;
            session.Locks.Check(session.Partitions, Queue.LastReadMs, nowMs);
            if (session.Next(grants.TryGetValue(session, out FetchGrant grant) ? grant : null, IsClosing, nowMs) is { } call)
            {
                calls.Add(call);
            }

            next = Math.Min(next, session.NextEventMs(nowMs));
            if (session.IsFinished)
            {
                _sessions.Remove(session.Broker);
            }
        }

        return (next, needsMetadata);
    }

    /// <inheritdoc cref="ShareSession.OnReply" path="/returns"/>
    public bool OnReply(ShareCall call, ShareReply reply, long nowMs)
    {
        List<RecordLock> acquired = [];
        bool hasOrphans = call.Session.OnReply(reply, acquired, nowMs);
        if (IsClosing)
        {
            return hasOrphans;
        }

        ReleaseUnsubscribed(acquired, nowMs);
        Queue.Add(acquired, nowMs);
        foreach (KafkaException failure in reply.Acquired.Values.Select(static records => records.Failure).OfType<KafkaException>())
        {
            ShareLog.Corrupt(context.Logger, failure.Message);
            Queue.Fail(failure);
        }

        if (reply.FetchFailures.Values.Prepend(reply.Failure).OfType<KafkaException>().FirstOrDefault(ShareErrors.NeedsAttention) is { } refusal)
        {
            Queue.Fail(refusal);
        }

        return hasOrphans;
    }

    /// <returns>The confirmation if it is awaited, and whether a request is due sooner now.</returns>
    public (Task? Confirmation, bool IsSooner) Settle(RecordLock held, AcknowledgeType type, bool isAwaited, long nowMs)
    {
        Queue.LastActiveMs = nowMs;
        Task? confirmation = held.Settle(type, _round, isAwaited);
        return (confirmation, held.Failure is null && held.Partition.Session.Queue(held, isAwaited, nowMs));
    }

    public Task Renew(RecordLock held, long nowMs)
    {
        Task renewal = held.AwaitRenewal();
        if (held.IsOpen)
        {
            Queue.LastReadMs = nowMs;
            Queue.LastActiveMs = nowMs;
            held.Partition.QueueRenewal(held);
        }

        return renewal;
    }

    public Task Commit()
    {
        foreach (ShareSession session in _sessions.Values)
        {
            session.Hurry();
        }

        CommitRound ending = _round;
        return ending.Close(_round = new());
    }

    /// <summary>Returns false if an assigned partition has no known leader.</summary>
    private bool Route(ClusterView view, long nowMs)
    {
        _routed = view;
        foreach (ShareSession session in _sessions.Values)
        {
            foreach (SessionPartition partition in session.Partitions)
            {
                partition.IsWanted = false;
                ReleaseUnsubscribed(Subscription.Contains(partition.Name.Topic) ? [] : partition.Locks, nowMs);
                if (view.LeaderOf(partition.Name) is { } leader && leader.Id != session.Broker)
                {
                    session.Locks.LoseIfLeaderIsGone(partition, new(ErrorCode.NotLeaderOrFollower, $"{partition.Name}: broker {leader.Id} is the new leader."));
                }
            }
        }

        string? reason = null;
        foreach (PartitionId id in IsClosing ? [] : _assignment)
        {
            if (view.NameOf(id.TopicId) is not { } topic || view.LeaderOf(new(topic, id.Index)) is not { } leader)
            {
                reason ??= $"finds no leader for {view.NameOf(id.TopicId) ?? id.TopicId.ToString()}-{id.Index}";
            }
            else if (Subscription.Contains(topic))
            {
                if (!_sessions.TryGetValue(leader.Id, out ShareSession? session))
                {
                    _sessions[leader.Id] = session = new(leader.Id, context);
                }

                session.Want(id, new(topic, id.Index));
            }
        }

        bool isComplete = reason is null;
        if (_assignment.Count == 0 && Subscription.Any(topic => view.FindTopic(topic) is { Error: ErrorCode.None }))
        {
            reason = "gets no partition from its group. Most likely the topic __share_group_state is offline, or cannot be "
                + "created: check share.coordinator.state.topic.replication.factor, and the brokers' log";
        }

        _unrouted = reason is null ? null : Outage.Continue(_unrouted, reason, nowMs);
        return isComplete;
    }

    /// <summary>The application may still settle the records that it already has.</summary>
    private void ReleaseUnsubscribed(IEnumerable<RecordLock> locks, long nowMs)
    {
        foreach (RecordLock held in locks)
        {
            if (held is { IsOpen: true, IsDelivered: false } && !held.Partition.IsWanted && !Subscription.Contains(held.Record.Topic))
            {
                Settle(held, AcknowledgeType.Release, isAwaited: false, nowMs);
            }
        }
    }
}
