using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Consumers.Hashing;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>
/// The share protocol (KIP-932) for the groups of a shard: heartbeats, with which members join, subscribe, learn their partitions and leave, and their
/// sessions. Owned by the shard's loop.
/// </summary>
internal sealed class ShareMembership
{
    /// <summary>The length of a UUID with dashes.</summary>
    private const int MaxMemberId = 36;

    private const long RetryMs = 500;

    private readonly GroupTable _groups;
    private readonly IShareGroupHost _host;
    private readonly GroupEvents _events;
    private readonly MetadataHash _hash = new();
    private readonly ShareStateChanges _state;
    private readonly ShareRebalance _rebalance;

    public ShareMembership(GroupTable groups, IShareGroupHost host, GroupEvents events)
    {
        (_groups, _host, _events) = (groups, host, events);
        _state = new(groups, host, events);
        _rebalance = new(_state, _hash, events);
        Offsets = new(groups, _state);
    }

    public ShareOffsets Offsets { get; }

    public void Heartbeat(Decision decision, ClientOrigin origin, ShareGroupHeartbeatRequest request, PendingReply<ShareGroupHeartbeatResponse> reply)
    {
        if ((Check(request) ?? Answer(decision, origin, request, reply)) is { } refusal)
        {
            _events.Report(new ConsumerGroupEvent.Refused(request.GroupId, request.MemberId, refusal.Error, refusal.Message));
            decision.Reply(reply, new() { ErrorCode = refusal.Error, ErrorMessage = WireText.Shorten(refusal.Message) });
        }
    }

    /// <summary>Describes a group for <c>ShareGroupDescribe</c>.</summary>
    public ShareGroupDescribeResponse.DescribedGroup Describe(string groupId, ITopicCatalog topics) =>
        ShareGroupLookup.Find(_groups, groupId, creates: false, out ShareGroup? group) is { } refusal
            ? new() { GroupId = groupId, ErrorCode = refusal.Error, ErrorMessage = refusal.Message }
            : ShareGroupDescription.Of(group!, topics);

    public void OnLoaded(Decision decision)
    {
        foreach (ShareGroup group in _groups.Managed.OfType<ShareGroup>())
        {
            foreach (string memberId in group.Members.Keys)
            {
                decision.SetTimer(SessionOf(group, memberId), _host.SettingsOf(group.Id).SessionTimeoutMs);
            }
        }
    }

    public void OnUnloaded() => _state.OnUnloaded();

    public void OnTimer(TimerKey timer, Decision decision)
    {
        if (_groups.Find(timer.Group) is not ShareGroup group)
        {
            return;
        }

        if (timer.Kind == GroupTimer.ShareTopicDeleted)
        {
            ShareStateChanges.OnTopicDeleted(decision, group, timer);
        }
        else if (group.Members.TryGetValue(timer.Member, out ShareMember? member))
        {
            _events.Report(new ConsumerGroupEvent.ConsumerRemoved(group.Id, member.Id, "its session ended without a heartbeat"));
            _rebalance.Remove(decision, group, member);
            decision.OnFailed((next, error) =>
            {
                _events.Report(new ConsumerGroupEvent.RemovalNotRecorded(timer.Group, timer.Member, error));
                next.SetTimer(timer, RetryMs);
            });
        }
    }

    /// <summary>Marks groups with a changed topic, so that the next heartbeat of any member checks their topics again.</summary>
    public void OnCatalog(CatalogChange change, Decision decision)
    {
        HashSet<string> names = new(change.Changed.Concat(change.Deleted.Select(static topic => topic.Name)), StringComparer.Ordinal);
        foreach (string name in names)
        {
            _hash.Forget(name);
        }

        foreach (ShareGroup group in _groups.Managed.OfType<ShareGroup>())
        {
            group.IsSettled &= !group.Members.Values.Any(member => member.Topics.Any(names.Contains));
            ShareStateChanges.OnCatalog(change, decision, group);
        }
    }

    private static TimerKey SessionOf(ShareGroup group, string memberId) => new(GroupTimer.ShareSession, group.Id, memberId);

    private static Refusal? Check(ShareGroupHeartbeatRequest request) => request switch
    {
        _ when string.IsNullOrWhiteSpace(request.MemberId) || string.IsNullOrWhiteSpace(request.GroupId) || request.RackId?.Trim() is "" =>
            new(ErrorCode.InvalidRequest, "MemberId, GroupId and RackId must not be empty."),
        { MemberId.Length: > MaxMemberId } => new(ErrorCode.InvalidRequest, $"MemberId must not be longer than {MaxMemberId} characters."),
        { MemberEpoch: HeartbeatRules.JoinEpoch, SubscribedTopicNames: null or [] } =>
            new(ErrorCode.InvalidRequest, "A member that joins must subscribe to topics."),
        { MemberEpoch: < HeartbeatRules.LeaveEpoch } => new(ErrorCode.InvalidRequest, $"MemberEpoch {request.MemberEpoch} is not valid."),
        _ => null,
    };

    private Refusal? Answer(Decision decision, ClientOrigin origin, ShareGroupHeartbeatRequest request, PendingReply<ShareGroupHeartbeatResponse> reply)
    {
        bool joins = request.MemberEpoch == HeartbeatRules.JoinEpoch;
        if (ShareGroupLookup.Find(_groups, request.GroupId, creates: joins, out ShareGroup? found) is { } refusal)
        {
            return refusal;
        }

        ShareGroup group = found!;
        ShareGroupSettings settings = _host.SettingsOf(group.Id);
        ShareMember? member = group.Members.GetValueOrDefault(request.MemberId);
        switch (request.MemberEpoch)
        {
            case not HeartbeatRules.LeaveEpoch when member is null && group.Members.Count >= settings.MaxSize:
                return new(ErrorCode.GroupMaxSizeReached, $"Share group {group.Id} is full: group.share.max.size is {settings.MaxSize}.");
            case HeartbeatRules.JoinEpoch:
                _events.Report(new ConsumerGroupEvent.ConsumerJoins(group.Id, request.MemberId, "share"));
                break;
            case var _ when member is null:
                return new(ErrorCode.UnknownMemberId, $"Share group {group.Id} has no member {request.MemberId}.");
            case HeartbeatRules.LeaveEpoch:
                _events.Report(new ConsumerGroupEvent.MemberLeaves(group.Id, member.Id));
                _rebalance.Remove(decision, group, member);
                decision.CancelTimer(SessionOf(group, member.Id));
                decision.Reply(reply, new() { MemberId = member.Id, MemberEpoch = HeartbeatRules.LeaveEpoch });
                return null;
            case var epoch when epoch != member.Epoch && epoch != member.PreviousEpoch:
                return new(ErrorCode.FencedMemberEpoch, $"The member has epoch {member.Epoch}, not {epoch}. It must join again.");
        }

        decision.Reply(reply, Report(decision, origin, request, group, settings, member ?? new(request.MemberId)));
        return null;
    }

    private ShareGroupHeartbeatResponse Report(
        Decision decision, ClientOrigin origin, ShareGroupHeartbeatRequest request, ShareGroup group, ShareGroupSettings settings, ShareMember old)
    {
        var (member, intervalMs) = _rebalance.Advance(decision, origin, group, settings, old, old with
        {
            RackId = request.RackId ?? old.RackId,
            ClientId = origin.ClientId,
            ClientHost = origin.ClientHost,
            Topics = request.SubscribedTopicNames is { } names ? ConsumerRecords.TopicNames(names) : old.Topics,
        });
        decision.SetTimer(SessionOf(group, member.Id), settings.SessionTimeoutMs);

        // A member that is still at its previous epoch has missed a response.
        bool sendsAll = request.SubscribedTopicNames is not null || request.MemberEpoch != old.Epoch || !member.Assigned.Equals(old.Assigned);
        return new()
        {
            MemberId = member.Id,
            MemberEpoch = member.Epoch,
            HeartbeatIntervalMs = intervalMs,
            Assignment = !sendsAll ? null : new()
            {
                TopicPartitions = [.. member.Assigned.Topics.Select(static topic =>
                    new ShareGroupHeartbeatResponse.TopicPartitions { TopicId = topic.TopicId, Partitions = [.. topic.Partitions] })],
            },
        };
    }
}
