using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>
/// The classic protocol for the groups of a shard: JoinGroup, SyncGroup, Heartbeat, LeaveGroup and their timers. It ignores groups of other
/// protocols, except that an empty one is replaced when a member joins. Owned by the shard's loop.
/// </summary>
internal sealed class ClassicMembership
{
    private const short FirstDescribeVersionWithNotFound = 6;

    private readonly GroupTable _groups;
    private readonly IGroupConfiguration _configuration;
    private readonly GroupEvents _events;
    private readonly NewClassicGroups _newGroups = new();
    private readonly ClassicRebalancing _rebalancing;
    private readonly ClassicJoining _joining;
    private readonly ClassicSyncing _syncing;
    private readonly ClassicLeaving _leaving;

    /// <summary>Loaded groups that used to be consumer groups and have had no generation since.</summary>
    private readonly HashSet<string> _turned = new(StringComparer.Ordinal);
    private (string Group, long Offset)? _ended;
    private bool _isLoaded;

    internal ClassicMembership(GroupTable groups, IGroupConfiguration configuration, Random random, GroupEvents events)
    {
        _groups = groups;
        _configuration = configuration;
        _events = events;
        _rebalancing = new(configuration, events);
        _joining = new(groups, _newGroups, _rebalancing, configuration, random, events);
        _syncing = new(groups, _rebalancing, events);
        _leaving = new(groups, _rebalancing, events);
    }

    public void Join(Decision decision, ClientOrigin origin, JoinGroupRequest request, PendingReply<JoinGroupResponse> reply) =>
        _joining.Join(new(origin, request, reply), decision);

    public void Sync(Decision decision, ClientOrigin origin, SyncGroupRequest request, PendingReply<SyncGroupResponse> reply) =>
        _syncing.Sync(request, reply, decision);

    public void Leave(Decision decision, ClientOrigin origin, LeaveGroupRequest request, PendingReply<LeaveGroupResponse> reply) =>
        _leaving.Leave(origin, request, reply, decision);

    public void Heartbeat(Decision decision, ClientOrigin origin, HeartbeatRequest request, PendingReply<HeartbeatResponse> reply) =>
        decision.Reply(reply, new() { ErrorCode = Heartbeat(request, decision) });

    /// <summary>
    /// Handles the timers <see cref="GroupTimer.ClassicSession"/>, <see cref="GroupTimer.ClassicPendingMember"/>, <see
    /// cref="GroupTimer.ClassicJoin"/> and <see cref="GroupTimer.ClassicSync"/>.
    /// </summary>
    public void OnTimer(TimerKey timer, Decision decision)
    {
        if (_groups.Find(timer.Group) is not ClassicGroup group)
        {
            return;
        }

        switch (timer.Kind)
        {
            case GroupTimer.ClassicSession:
                _rebalancing.OnSessionTimer(group, timer.Member, decision);
                break;
            case GroupTimer.ClassicPendingMember:
                _rebalancing.OnPendingMemberTimer(group, timer.Member, decision);
                break;
            case GroupTimer.ClassicJoin:
                _rebalancing.OnJoinTimer(group, decision);
                break;
            case GroupTimer.ClassicSync:
                _rebalancing.OnSyncTimer(group, decision);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(timer), timer.Kind, "Not a timer of the classic protocol");
        }
    }

    /// <summary>
    /// Notes that a consumer group has ended. If the next record is of a classic group with the same name, the group was converted.
    /// </summary>
    public void OnConsumerGroupEnded(string groupId, long offset) => _ended = (groupId, offset);

    /// <summary>
    /// Replays the record of a group. A group that is already live here is ahead of its records, so it only notes what has been recorded.
    /// </summary>
    public void Replay(GroupMetadataKey key, GroupMetadataValue? value, long offset)
    {
        if (_ended == (key.Group, offset - 1))
        {
            _turned.Add(key.Group);
        }
        else
        {
            _turned.Remove(key.Group);
        }

        Group? group = _newGroups.Take(key.Group) ?? _groups.Find(key.Group);
        if (value is null)
        {
            if (group is ClassicGroup { Shadowed: { } shadowed })
            {
                _groups.Put(shadowed);
            }
            else if (group is ClassicGroup)
            {
                _groups.Remove(key.Group);
            }
        }
        else if (_isLoaded && group is ClassicGroup living)
        {
            living.Recorded = value;
            _groups.Put(living);
        }
        else
        {
            ClassicGroup restored = ClassicGroupRecords.Restore(key.Group, value);
            restored.Shadowed = group is { Type: GroupType.Share or GroupType.Streams } ? group : (group as ClassicGroup)?.Shadowed;
            _groups.Put(restored);
        }
    }

    public void OnLoaded(Decision decision)
    {
        _isLoaded = true;
        int largest = _configuration.Broker.MaxSize;
        foreach (ClassicGroup group in _groups.All.OfType<ClassicGroup>())
        {
            _events.Logger.Loaded(group.Id, group.Generation, group.Members.Count);
            foreach (ClassicMember member in group.Members)
            {
                ClassicSessions.Renew(group, member, decision);
            }

            if (group.Members.Count > largest)
            {
                _rebalancing.Prepare(group, $"it was loaded with {group.Members.Count} members, over group.max.size of {largest}", decision);
            }
            else if (_turned.Contains(group.Id) && !group.IsEmpty)
            {
                // Kafka leaves such a group alone, so the partitions of its last consumer-protocol member stay unread until something else happens.
                _rebalancing.Prepare(group, "it was loaded as a consumer group had left it", decision);
            }
        }
    }

    public void OnUnloaded(Decision decision)
    {
        foreach (ClassicGroup group in _groups.All.OfType<ClassicGroup>())
        {
            ClassicRebalancing.Retire(group, ErrorCode.NotCoordinator, decision);
            group.MoveTo(ClassicGroupState.Dead, decision.NowMs);
        }
    }

    /// <summary>Describes a group for DescribeGroups. The protocol and the members' metadata are included only if the group is stable.</summary>
    public DescribeGroupsResponse.DescribedGroup Describe(string groupId, short apiVersion)
    {
        if (_groups.Find(groupId) is not ClassicGroup group)
        {
            return apiVersion < FirstDescribeVersionWithNotFound
                ? new() { GroupId = groupId, GroupState = nameof(ClassicGroupState.Dead) }
                : new()
                {
                    GroupId = groupId,
                    GroupState = nameof(ClassicGroupState.Dead),
                    ErrorCode = ErrorCode.GroupIdNotFound,
                    ErrorMessage = WireText.Shorten(_groups.Find(groupId) is null ? $"Group {groupId} not found." : $"Group {groupId} is not a classic group."),
                };
        }

        string? protocol = group.State == ClassicGroupState.Stable ? group.ProtocolName : null;
        return new()
        {
            GroupId = groupId,
            GroupState = group.StateName,
            ProtocolType = group.ProtocolType,
            ProtocolData = protocol ?? "",
            Members = [.. group.Members.Select(member => Describe(member, protocol))],
        };
    }

    /// <summary>
    /// Takes over a group that was converted from another protocol. Records it; the group goes live once the record is replayed. The caller must have
    /// appended the records that end the old group. If <paramref name="rebalances"/> is set, the members rejoin.
    /// </summary>
    public void Adopt(ClassicGroup group, bool rebalances, Decision decision)
    {
        _newGroups.Record(group, ClassicGroupRecords.Of(group), decision);
        foreach (ClassicMember member in group.Members)
        {
            ClassicSessions.Renew(group, member, decision);
        }

        if (rebalances)
        {
            _rebalancing.Prepare(group, "its last member of the consumer protocol left", decision);
        }
    }

    /// <summary>Gives up a group that continues under another protocol. Records its end and tells waiting members to rejoin.</summary>
    public void Release(ClassicGroup group, Decision decision)
    {
        ClassicRebalancing.Retire(group, ErrorCode.RebalanceInProgress, decision);
        group.AppendTombstones(decision);
    }

    private ErrorCode Heartbeat(HeartbeatRequest request, Decision decision)
    {
        if (request.GroupId.Length == 0)
        {
            return ErrorCode.InvalidGroupId;
        }

        if (_groups.Find(request.GroupId) is not ClassicGroup group)
        {
            return ErrorCode.UnknownMemberId;
        }

        if (group.State == ClassicGroupState.Dead)
        {
            return ErrorCode.CoordinatorNotAvailable;
        }

        ErrorCode error = _rebalancing.Check(group, request.MemberId, request.GroupInstanceId);
        if (error != ErrorCode.None)
        {
            return error;
        }

        if (request.GenerationId != group.Generation)
        {
            return ErrorCode.IllegalGeneration;
        }

        ClassicSessions.OnHeartbeat(group, group.FindMember(request.MemberId)!, decision);
        return group.State == ClassicGroupState.PreparingRebalance ? ErrorCode.RebalanceInProgress : ErrorCode.None;
    }

    private static DescribeGroupsResponse.DescribedGroupMember Describe(ClassicMember member, string? protocol) => new()
    {
        MemberId = member.Id,
        GroupInstanceId = member.InstanceId,
        ClientId = member.ClientId,
        ClientHost = member.ClientHost,
        MemberMetadata = protocol is null ? default : member.Metadata(protocol) ?? default,
        MemberAssignment = member.Assignment,
    };
}
