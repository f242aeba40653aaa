using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// Membership in the classic protocol: JoinGroup, SyncGroup and heartbeats, with the leader assigning. Eager members give up all partitions before they rejoin,
/// cooperative ones (KIP-429) only those that the new assignment takes away. A pure state machine; see <see cref="IGroupMembership"/>.
/// </summary>
internal sealed class ClassicMembership(ConsumerOptions options, IReadOnlyList<IConsumerAssignor> assignors, Backoff backoff) : IGroupMembership
{
    private const string FirstReason = "the consumer joins";
    private const string BackReason = "the application polls again";

    private readonly ClassicRequests _requests = new(options, assignors);
    private readonly ClassicLeader _leader = new(options, assignors);
    private readonly ClassicSession _session = new(options, backoff);
    private readonly HeldPartitions _partitions = new();
    private readonly bool _isCooperative = assignors.All(static assignor => assignor.IsCooperative);
    private ClusterView _view = ClusterView.Empty;
    private GroupSubscription _subscription = GroupSubscription.None;
    private ClassicState _state = ClassicState.Idle;
    private MembershipStep.Ask? _asked;
    private KafkaException? _failure;
    private (IReadOnlyCollection<TopicPartition> Partitions, int Generation) _last = ([], ClassicSession.NoGeneration);
    private string? _rejoinReason;
    private string _joinReason = FirstReason;
    private long _lastPollMs;

    public MemberIdentity Identity => _state == ClassicState.Joining && _session.IsTaken ? _session.Identity with { IsRejoining = true } : _session.Identity;

    public MemberIdentity Latest => _session.Latest;

    public Rebalance? Pending => _partitions.Pending;

    public bool AwaitsMemberId => _asked?.Key == ApiKey.JoinGroup && _session.MemberId.Length == 0 && options.GroupInstanceId is null;

    /// <summary>Always false: in this protocol, a restarted static member replaces its previous incarnation immediately.</summary>
    public bool AwaitsInstance => false;

    public bool NeedsMetadata => _state == ClassicState.Syncing && _leader.Misses(_view);

    public IReadOnlyCollection<string> GroupTopics => _leader.Topics;

    public KafkaException? TakeFailure()
    {
        KafkaException? failure = _failure;
        if (failure is { IsFatal: false })
        {
            _failure = null;
        }

        return failure;
    }

    public MembershipStep Next(long nowMs)
    {
        if (_failure is not null || _asked is not null || _state is ClassicState.Idle or ClassicState.Stale)
        {
            return new MembershipStep.WaitUntil(long.MaxValue);
        }

        long pollBy = _lastPollMs + options.MaxPollIntervalMs;
        if (nowMs >= pollBy)
        {
            return GoStale();
        }

        if (_session.IsExpired(nowMs))
        {
            // The coordinator may have removed this member by now. If not, it still knows the member by its id.
            Lose("its session timed out", keepsId: true);
        }

        if (_state == ClassicState.Stable && _rejoinReason is not null)
        {
            Prepare(_rejoinReason);
        }

        return _state switch
        {
            ClassicState.Joining when nowMs >= _session.NotBeforeMs => Join(),
            ClassicState.Syncing when nowMs >= _session.NotBeforeMs && !NeedsMetadata => Sync(nowMs),
            ClassicState.Joining or ClassicState.Syncing => new MembershipStep.WaitUntil(Math.Min(NeedsMetadata ? pollBy : _session.NotBeforeMs, pollBy)),
            ClassicState.Preparing when !_session.IsTaken => new MembershipStep.WaitUntil(pollBy),
            _ => Heartbeat(nowMs, pollBy),
        };
    }

    public void OnResponse(MembershipStep.Ask ask, IResponse response, long nowMs)
    {
        if (!ReferenceEquals(ask, _asked))
        {
            // The request is from before the member left or dropped out.
            return;
        }

        _asked = null;
        switch (response)
        {
            case JoinGroupResponse join when _state == ClassicState.Joining:
                OnJoined(join, nowMs);
                break;
            case SyncGroupResponse sync when _state == ClassicState.Syncing:
                OnSynced(sync, nowMs);
                break;
            case HeartbeatResponse heartbeat when _state is ClassicState.Stable or ClassicState.Assigned or ClassicState.Preparing:
                OnHeartbeat(heartbeat, nowMs);
                break;
        }
    }

    public void OnFailure(MembershipStep.Ask ask, KafkaException failure, long nowMs)
    {
        if (!ReferenceEquals(ask, _asked))
        {
            return;
        }

        _asked = null;
        if (_state == ClassicState.Syncing)
        {
            // The coordinator may or may not have received the SyncGroup: join again to find out.
            _state = ClassicState.Joining;
        }

        _session.Pause(nowMs);
        if (!failure.IsRetriable)
        {
            _failure = failure;
        }
    }

    public void Subscribe(GroupSubscription subscription, long nowMs)
    {
        bool isNew = !_subscription.Equals(subscription);
        _subscription = subscription;
        if (_state == ClassicState.Idle && !subscription.IsEmpty)
        {
            _lastPollMs = nowMs;
            Prepare(FirstReason);
        }
        else if (isNew)
        {
            _rejoinReason = "the subscription has changed";
        }
    }

    public void OnMetadata(ClusterView view, long nowMs)
    {
        _view = view;
        if (_state == ClassicState.Stable && _leader.IsOutdated(view))
        {
            _rejoinReason ??= "the partitions of the group's topics have changed";
        }
    }

    public bool OnPoll(long nowMs)
    {
        _lastPollMs = nowMs;
        bool isBack = _state == ClassicState.Stale && Pending is null;
        if (isBack)
        {
            Prepare(BackReason);
        }

        return isBack;
    }

    public bool Rejoin(string reason)
    {
        if (_state is ClassicState.Stable or ClassicState.Assigned or ClassicState.Syncing)
        {
            _rejoinReason ??= reason;
        }

        return true;
    }

    public void OnRebalanced(Rebalance rebalance, long nowMs)
    {
        if (!_partitions.Complete(rebalance))
        {
            return;
        }

        switch (_state)
        {
            case ClassicState.Preparing:
                _state = ClassicState.Joining;
                break;
            case ClassicState.Assigned:
                _state = ClassicState.Stable;
                _last = ([.. _partitions.All], _session.Generation);
                if (_isCooperative && rebalance.Revoked.Count > 0)
                {
                    _rejoinReason ??= "partitions were given up, which others wait for";
                }

                break;
            case ClassicState.Stale when nowMs < _lastPollMs + options.MaxPollIntervalMs:
                Prepare(BackReason);
                break;
        }
    }

    public MembershipStep.Ask? Leave(GroupMembershipOperation operation, string reason)
    {
        MembershipStep.Ask? leave = _requests.Leave(_session.MemberId, operation, reason);
        Forget();
        _session.Forget();
        _state = ClassicState.Idle;
        _subscription = GroupSubscription.None;
        _failure = null;
        _last = ([], ClassicSession.NoGeneration);
        _partitions.Clear();
        return leave;
    }

    private MembershipStep.Ask Join()
    {
        _rejoinReason = null;
        return _asked = _requests.Join(_session.MemberId, _subscription, [.. _partitions.All], _last, _joinReason);
    }

    private MembershipStep Sync(long nowMs)
    {
        try
        {
            return _asked = _requests.Sync(_session.MemberId, _session.Generation, _session.Protocol, _leader.Assign(_session.Protocol, _view));
        }
        catch (KafkaException e)
        {
            GiveUpRound(e, nowMs);
            return new MembershipStep.WaitUntil(long.MaxValue);
        }
    }

    private MembershipStep Heartbeat(long nowMs, long pollBy)
    {
        long due = _session.HeartbeatDueMs;
        return nowMs < due ? new MembershipStep.WaitUntil(Math.Min(due, pollBy)) : _asked = _requests.Heartbeat(_session.MemberId, _session.Generation);
    }

    private MembershipStep GoStale()
    {
        MembershipStep.Ask? leave = _requests.Leave(_session.MemberId, GroupMembershipOperation.Default, "no poll within max.poll.interval.ms");
        Forget();
        _state = ClassicState.Stale;
        _partitions.Lose();
        _asked = leave;
        return leave is null ? new MembershipStep.WaitUntil(long.MaxValue) : leave;
    }

    /// <summary>Rejoins as soon as the application has given up the partitions that it must.</summary>
    private void Prepare(string reason)
    {
        _rejoinReason = null;
        _joinReason = reason;
        TopicPartition[] revoked = [.. _partitions.All.Where(partition => !_isCooperative || !_subscription.Accepts(partition.Topic))];
        if (revoked.Length == 0)
        {
            _state = ClassicState.Joining;
            return;
        }

        _state = ClassicState.Preparing;
        _partitions.GiveUp(revoked);
    }

    /// <summary>The member is out of the group and has lost its partitions. It joins again once the application has been notified.</summary>
    private void Lose(string reason, bool keepsId)
    {
        Forget(keepsId);
        _joinReason = reason;
        if (_partitions.All.Count == 0)
        {
            _partitions.Clear();
            _state = ClassicState.Joining;
            return;
        }

        _partitions.Lose();
        _state = ClassicState.Preparing;
    }

    private void Forget(bool keepsId = false)
    {
        _asked = null;
        _session.Leave(keepsId);
        _leader.Follow();
        _rejoinReason = null;
    }

    private void OnJoined(JoinGroupResponse join, long nowMs)
    {
        switch (join.ErrorCode)
        {
            case ErrorCode.None:
                TakePlace(join, nowMs);
                break;
            case ErrorCode.MemberIdRequired:
                _session.MemberId = join.MemberId;
                break;
            default:
                OnRefused(join.ErrorCode, nowMs);
                break;
        }
    }

    private void TakePlace(JoinGroupResponse join, long nowMs)
    {
        _session.Take(join.MemberId, join.GenerationId, join.ProtocolName, nowMs);
        _state = ClassicState.Syncing;
        if (join.Leader != join.MemberId)
        {
            _leader.Follow();
            return;
        }

        try
        {
            _leader.Lead(join);
        }
        catch (KafkaException e)
        {
            GiveUpRound(e, nowMs);
        }
    }

    private void OnSynced(SyncGroupResponse sync, long nowMs)
    {
        if (sync.ErrorCode != ErrorCode.None)
        {
            _state = ClassicState.Joining;
            OnRefused(sync.ErrorCode, nowMs);
            return;
        }

        try
        {
            List<TopicPartition> assigned = _session.Read(sync);
            _session.OnConfirmed(nowMs);
            _session.ScheduleHeartbeat(nowMs);
            Accept(assigned);
        }
        catch (KafkaException e)
        {
            GiveUpRound(e, nowMs);
        }
    }

    private void Accept(List<TopicPartition> assigned)
    {
        if (!assigned.TrueForAll(partition => _subscription.Accepts(partition.Topic)))
        {
            // This assignment was made for an earlier subscription: ignore it, and rejoin with the current one.
            _state = ClassicState.Stable;
            _rejoinReason = "the assignment is not for the current subscription";
            return;
        }

        _state = ClassicState.Assigned;
        _partitions.MoveTo(assigned);
    }

    private void OnHeartbeat(HeartbeatResponse heartbeat, long nowMs)
    {
        _session.ScheduleHeartbeat(nowMs);
        switch (heartbeat.ErrorCode)
        {
            case ErrorCode.None:
                _session.OnConfirmed(nowMs);
                break;
            case ErrorCode.RebalanceInProgress:
                _session.OnConfirmed(nowMs);
                if (_state != ClassicState.Preparing)
                {
                    _rejoinReason ??= "the group rebalances";
                }

                break;
            default:
                OnRefused(heartbeat.ErrorCode, nowMs);
                break;
        }
    }

    private void OnRefused(ErrorCode error, long nowMs)
    {
        switch (error)
        {
            case ErrorCode.UnknownMemberId:
                Lose("the coordinator did not know it", keepsId: false);
                break;
            case ErrorCode.IllegalGeneration:
                // The coordinator may still know the member. If it joined under a new id, the group would have to wait for the old one's session to time out.
                Lose("its generation was over", keepsId: true);
                break;
            case var other when other.IsRetriable || other == ErrorCode.RebalanceInProgress:
                _session.Pause(nowMs);
                break;
            default:
                Fail(new(error, $"Group {options.GroupId}: {error.Facts.Message}"), nowMs);
                break;
        }
    }

    /// <summary>The members' subscriptions or assignments are unusable, so the only option is to rejoin.</summary>
    private void GiveUpRound(KafkaException failure, long nowMs)
    {
        _state = ClassicState.Joining;
        Fail(failure, nowMs);
    }

    private void Fail(KafkaException failure, long nowMs)
    {
        _session.Pause(nowMs);
        _failure = failure;
    }
}
