using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// Membership in the consumer protocol (KIP-848): heartbeats tell the coordinator what the member subscribes to and owns, and its responses have the target
/// assignment. A pure state machine; see <see cref="IGroupMembership"/>.
/// </summary>
internal sealed class ConsumerProtocolMembership(ConsumerOptions options, string memberId, Backoff backoff) : IGroupMembership
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private const int StaticLeaveEpoch = -2;
    private const short FirstVersionWithClientIds = 1;

    /// <summary>
    /// How long a static member waits for the session of its previous incarnation to time out before it reports an error: the longest session that brokers
    /// allow by default (<c>group.consumer.max.session.timeout.ms</c>).
    /// </summary>
    private const int MaxSessionMs = 60_000;

    private readonly HeldPartitions _partitions = new();
    private readonly Dictionary<Guid, int[]> _target = [];
    private readonly Dictionary<string, Guid> _ids = new(StringComparer.Ordinal);
    private ClusterView _view = ClusterView.Empty;
    private GroupSubscription _subscription = GroupSubscription.None;
    private GroupSubscription? _said;
    private State _state = State.Idle;
    private string _memberId = memberId;
    private int _epoch = JoinEpoch;
    private int _heartbeatIntervalMs;
    private long _nextHeartbeatMs;
    private long _lastPollMs;
    private int _failures;
    private int _term;
    private MembershipStep.Ask? _asked;
    private KafkaException? _failure;
    private KafkaException? _complaint;
    private long? _heldSinceMs;
    private bool _hasTarget;
    private bool _saysWhatItOwns;
    private bool _saysAll;

    private enum State
    {
        /// <summary>Not subscribed.</summary>
        Idle,

        /// <summary>The next heartbeat joins.</summary>
        Joining,
        Member,

        /// <summary>Removed by the coordinator; joins again once the application knows that its partitions are lost.</summary>
        Fenced,

        /// <summary>Left the group because the application does not poll; joins again when it does.</summary>
        Stale,
    }

    public MemberIdentity Identity => _state == State.Member ? Latest : MemberIdentity.Outside;

    public MemberIdentity Latest { get; private set; } = MemberIdentity.Nobody;

    public Rebalance? Pending => _partitions.Pending;

    /// <summary>Always false: in this protocol, a member chooses its own id.</summary>
    public bool AwaitsMemberId => false;

    public bool NeedsMetadata => _hasTarget && _target.Keys.Any(id => _view.NameOf(id) is null);

    /// <summary>Always empty: a member is only assigned topics that it subscribes to.</summary>
    public IReadOnlyCollection<string> GroupTopics => [];

    public bool AwaitsInstance => _heldSinceMs is not null;

    /// <summary>
    /// Every poll throws a permanent failure until the subscription ends, because the coordinator would only repeat it. Any other is thrown once.
    /// </summary>
    public KafkaException? TakeFailure()
    {
        KafkaException? complaint = _complaint;
        _complaint = null;
        return _failure ?? complaint;
    }

    public MembershipStep Next(long nowMs)
    {
        if (_failure is not null || _asked is not null || _state is State.Idle or State.Fenced or State.Stale)
        {
            return new MembershipStep.WaitUntil(long.MaxValue);
        }

        long pollBy = _lastPollMs + options.MaxPollIntervalMs;
        if (nowMs >= pollBy)
        {
            return GoStale();
        }

        bool isNews = _state == State.Member && (_saysWhatItOwns || !_subscription.Equals(_said));
        if (nowMs < _nextHeartbeatMs && !(isNews && _failures == 0))
        {
            return new MembershipStep.WaitUntil(Math.Min(_nextHeartbeatMs, pollBy));
        }

        return _asked = new(ApiKey.ConsumerGroupHeartbeat, Heartbeat());
    }

    public void OnResponse(MembershipStep.Ask ask, IResponse response, long nowMs)
    {
        if (!ReferenceEquals(ask, _asked))
        {
            // The request is from before the member left or dropped out.
            return;
        }

        _asked = null;
        if (response is not ConsumerGroupHeartbeatResponse heartbeat || _state == State.Stale)
        {
            return;
        }

        switch (heartbeat.ErrorCode)
        {
            case ErrorCode.None:
                Accept(heartbeat, nowMs);
                break;
            case ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch:
                Lose(State.Fenced);
                break;
            case ErrorCode.GroupIdNotFound when _state == State.Member:
                // All other members have left, or the group has switched to the classic protocol: joining again shows which.
                Lose(State.Fenced);
                break;
            case ErrorCode.UnreleasedInstanceId when _state == State.Joining:
                AwaitInstance(heartbeat, nowMs);
                break;
            case var error when error.IsRetriable:
                Retry(nowMs);
                break;
            default:
                Fail(FailureOf(heartbeat), nowMs);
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
        if (failure.IsRetriable)
        {
            Retry(nowMs);
        }
        else
        {
            Fail(failure, nowMs);
        }
    }

    public void Subscribe(GroupSubscription subscription, long nowMs)
    {
        _subscription = subscription;
        if (_state == State.Idle && !subscription.IsEmpty)
        {
            _lastPollMs = nowMs;
            Join(nowMs);
        }
    }

    public void OnMetadata(ClusterView view, long nowMs)
    {
        _view = view;
        Reconcile();
    }

    public bool OnPoll(long nowMs)
    {
        _lastPollMs = nowMs;
        bool isBack = _state == State.Stale && Pending is null;
        if (isBack)
        {
            Join(nowMs);
        }

        return isBack;
    }

    public void OnRebalanced(Rebalance rebalance, long nowMs)
    {
        if (!_partitions.Complete(rebalance))
        {
            return;
        }

        if (_state == State.Fenced || (_state == State.Stale && nowMs < _lastPollMs + options.MaxPollIntervalMs))
        {
            Join(nowMs);
            return;
        }

        _saysWhatItOwns = true;
        Reconcile();
    }

    public bool Rejoin(string reason) => false;

    public MembershipStep.Ask? Leave(GroupMembershipOperation operation, string reason)
    {
        // The coordinator may have accepted a join whose response is still to come or was lost.
        bool isMember = _state == State.Member || (_state == State.Joining && (_asked is not null || _failures > 0));
        bool isStatic = options.GroupInstanceId is not null;
        Reset(State.Idle);
        Latest = MemberIdentity.Nobody;
        _subscription = GroupSubscription.None;
        (_failure, _complaint) = (null, null);
        _partitions.Clear();
        return !isMember || (operation == GroupMembershipOperation.RemainInGroup && !isStatic)
            ? null
            : LeaveRequest(isStatic && operation != GroupMembershipOperation.LeaveGroup ? StaticLeaveEpoch : LeaveEpoch);
    }

    private void Join(long nowMs)
    {
        Reset(State.Joining);
        _nextHeartbeatMs = nowMs;
    }

    private void Reset(State state)
    {
        _state = state;
        _term++;
        _asked = null;
        _epoch = JoinEpoch;
        _said = null;
        _hasTarget = false;
        _target.Clear();
        _saysWhatItOwns = true;
        _saysAll = false;
        _failures = 0;
        _heldSinceMs = null;
    }

    private MembershipStep GoStale()
    {
        Lose(State.Stale);
        return _asked = LeaveRequest(options.GroupInstanceId is null ? LeaveEpoch : StaticLeaveEpoch);
    }

    private MembershipStep.Ask LeaveRequest(int epoch)
    {
        string member = _memberId;
        return new(ApiKey.ConsumerGroupHeartbeat, _ => new ConsumerGroupHeartbeatRequest
        {
            GroupId = options.GroupId!,
            MemberId = member,
            InstanceId = options.GroupInstanceId,
            MemberEpoch = epoch,
        });
    }

    /// <summary>The member is out of the group, and the partitions that it held are lost.</summary>
    private void Lose(State state)
    {
        Reset(state);
        _partitions.Lose();
    }

    /// <summary>A full heartbeat when joining or after a failure; otherwise only the fields that have changed.</summary>
    private Func<short, IRequest> Heartbeat()
    {
        bool joins = _state == State.Joining;
        GroupSubscription subscription = _subscription;
        bool saysAll = joins || _saysAll;
        bool saysSubscription = saysAll || !subscription.Equals(_said);
        List<ConsumerGroupHeartbeatRequest.TopicPartitionsData>? owned = joins ? [] : saysAll || _saysWhatItOwns ? Owned() : null;
        string member = _memberId;
        int epoch = _epoch;
        _said = subscription;
        _saysWhatItOwns = false;
        _saysAll = false;
        return version => new ConsumerGroupHeartbeatRequest
        {
            GroupId = options.GroupId!,
            MemberId = joins && version < FirstVersionWithClientIds ? "" : member,
            MemberEpoch = epoch,
            InstanceId = options.GroupInstanceId,
            RackId = saysAll && options.ClientRack.Length > 0 ? options.ClientRack : null,
            RebalanceTimeoutMs = saysAll ? options.MaxPollIntervalMs : -1,
            SubscribedTopicNames = saysSubscription ? [.. subscription.Topics] : null,
            // An empty pattern withdraws one that was sent before.
            SubscribedTopicRegex = saysSubscription && version >= FirstVersionWithClientIds ? subscription.Pattern ?? (joins ? null : "") : null,
            ServerAssignor = saysAll ? options.GroupRemoteAssignor : null,
            TopicPartitions = owned,
        };
    }

    /// <summary>
    /// The partitions held, and those of the pending change. The application may apply the change at any time, so if the heartbeat left them out, the
    /// coordinator might assign them to another member.
    /// </summary>
    private List<ConsumerGroupHeartbeatRequest.TopicPartitionsData> Owned() =>
    [
        .. _partitions.AllSoon.GroupBy(partition => _ids[partition.Topic])
            .Select(static topic => new ConsumerGroupHeartbeatRequest.TopicPartitionsData { TopicId = topic.Key, Partitions = [.. topic.Select(static p => p.Partition).Order()] }),
    ];

    private void Accept(ConsumerGroupHeartbeatResponse heartbeat, long nowMs)
    {
        _failures = 0;
        _heldSinceMs = null;
        _state = State.Member;
        _memberId = string.IsNullOrEmpty(heartbeat.MemberId) ? _memberId : heartbeat.MemberId;
        _epoch = heartbeat.MemberEpoch;
        Latest = new(_memberId, _epoch, options.GroupInstanceId, true) { Term = _term };
        _heartbeatIntervalMs = heartbeat.HeartbeatIntervalMs;
        _nextHeartbeatMs = nowMs + _heartbeatIntervalMs;
        if (heartbeat.Assignment is { } assignment)
        {
            _target.Clear();
            foreach (var topic in assignment.TopicPartitions)
            {
                _target[topic.TopicId] = [.. topic.Partitions];
            }

            _hasTarget = true;
            Reconcile();
        }
    }

    /// <summary>Moves one step closer to the target assignment, skipping topics that the metadata does not know yet.</summary>
    private void Reconcile()
    {
        if (!_hasTarget || Pending is not null || _state != State.Member)
        {
            return;
        }

        HashSet<TopicPartition> target = [];
        bool isComplete = true;
        foreach (var (id, partitions) in _target)
        {
            if (_view.NameOf(id) is not { } name)
            {
                isComplete = false;
                continue;
            }

            _ids[name] = id;
            target.UnionWith(partitions.Select(partition => new TopicPartition(name, partition)));
        }

        if (!target.SetEquals(_partitions.All))
        {
            _partitions.MoveTo(target);
        }
        else if (isComplete)
        {
            // Acknowledge the assignment even if it changes nothing, because the coordinator waits for that.
            _hasTarget = false;
            _saysWhatItOwns = true;
        }
    }

    private KafkaException FailureOf(ConsumerGroupHeartbeatResponse heartbeat) =>
        new(heartbeat.ErrorCode, $"Group {options.GroupId}: {heartbeat.ErrorMessage ?? heartbeat.ErrorCode.Facts.Message}");

    /// <summary>
    /// A failure is permanent unless an operator can fix it with a credential or an ACL. After a permanent one the member drops out of the group, so that
    /// others get its partitions.
    /// </summary>
    private void Fail(KafkaException failure, long nowMs)
    {
        if (failure is KafkaAuthenticationException or { Code: ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed })
        {
            _complaint = failure;
            Retry(nowMs);
            return;
        }

        _failure = failure;
        if (_partitions.All.Count > 0 || Pending is not null)
        {
            Lose(State.Fenced);
        }
    }

    /// <summary>
    /// Another member holds the <c>group.instance.id</c>. Most likely that is this consumer before a crash, whose session will time out. If the wait exceeds
    /// any session, there is a second consumer with the same id, which is reported to the application.
    /// </summary>
    private void AwaitInstance(ConsumerGroupHeartbeatResponse refusal, long nowMs)
    {
        _heldSinceMs ??= nowMs;
        if (nowMs - _heldSinceMs > MaxSessionMs)
        {
            _complaint = FailureOf(refusal);
            _heldSinceMs = nowMs;
        }

        _saysAll = true;
        _nextHeartbeatMs = nowMs + options.RetryBackoffMaxMs;
    }

    private void Retry(long nowMs)
    {
        _failures++;
        // The coordinator may not have received the heartbeat. Or its response was lost, perhaps with an assignment, which only a full heartbeat makes it
        // repeat.
        _saysAll = true;
        _nextHeartbeatMs = nowMs + backoff.After(_failures);
    }
}
