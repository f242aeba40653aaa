using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Classic;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Consumers.Hashing;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Groups.Streams.Topologies;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>
/// The Streams protocol (KIP-1071) for the groups of a shard: heartbeats, with which members join, learn their tasks and leave, and their timers. Owned by the
/// shard's loop.
/// </summary>
internal sealed class StreamsMembership(GroupTable groups, IGroupConfiguration configuration, GroupEvents events, ClassicMembership classic)
{
    private const long RetryMs = 500;

    private readonly StreamsReplay _replay = new(groups);
    private readonly MetadataHash _hash = new();

    /// <summary>Handles a request that has passed <see cref="StreamsHeartbeatRules"/>.</summary>
    public void Heartbeat(Decision decision, ClientOrigin origin, StreamsGroupHeartbeatRequest request, PendingReply<StreamsHeartbeatResult> reply)
    {
        Refusal? refusal = GroupFor(request, out StreamsGroup? group)
            ?? (request.MemberEpoch < HeartbeatRules.JoinEpoch
                ? Leave(decision, new(origin, request, group!), reply)
                : Report(decision, new(origin, request, group!), reply));
        if (refusal is { } told)
        {
            events.Report(new ConsumerGroupEvent.Refused(request.GroupId, request.MemberId, told.Error, told.Message));
            decision.Reply(reply, new(StreamsHeartbeatResult.ResponseTo(told), []));
        }
    }

    /// <summary>Describes a group for <c>StreamsGroupDescribe</c>.</summary>
    public StreamsGroupDescribeResponse.DescribedGroup Describe(string groupId, ITopicCatalog topics) => groups.Find(groupId) switch
    {
        StreamsGroup group => StreamsGroupDescription.Of(group, group.Topology is { } topology ? group.Configure(topology, topics, _hash) : null),
        var other => new() { GroupId = groupId, ErrorCode = ErrorCode.GroupIdNotFound, ErrorMessage = WireText.Shorten(NotFound(groupId, other)) },
    };

    public void Replay(CoordinatorRecord record) => _replay.Replay(record);

    public void OnLoaded(Decision decision)
    {
        foreach (StreamsGroup group in groups.Managed.OfType<StreamsGroup>())
        {
            foreach (StreamsMember member in group.Members.Values)
            {
                StreamsTimers.SetSession(decision, group.Id, member.Id, configuration.Streams(group.Id));
                StreamsTimers.SetRevocation(decision, group.Id, member);
            }
        }
    }

    /// <summary>Groups notice changed topics by themselves, with the next heartbeat.</summary>
    public void OnCatalog(CatalogChange change)
    {
        foreach (CatalogTopic topic in change.Deleted)
        {
            _hash.Forget(topic.Name);
        }
    }

    /// <summary>Handles <see cref="GroupTimer.StreamsSession"/> and <see cref="GroupTimer.StreamsRevocation"/>.</summary>
    public void OnTimer(TimerKey timer, Decision decision)
    {
        bool isSession = timer.Kind == GroupTimer.StreamsSession;
        if (groups.Find(timer.Group) is not StreamsGroup group
            || group.FindMember(timer.Member) is not { } member
            || !(isSession || member.State == StreamsMemberState.UnrevokedTasks))
        {
            return;
        }

        string reason = isSession ? "its session ended without a heartbeat" : $"it did not give up its tasks within {member.RebalanceTimeoutMs} ms";
        events.Report(new ConsumerGroupEvent.ConsumerRemoved(group.Id, member.Id, reason));
        Remove(decision, group, member);
        decision.OnFailed((next, error) =>
        {
            events.Report(new ConsumerGroupEvent.RemovalNotRecorded(timer.Group, timer.Member, error));
            next.SetTimer(timer, RetryMs);
        });
    }

    /// <summary>Apache Kafka's <c>kafka-streams-groups</c> recognizes a missing group by these words.</summary>
    private static string NotFound(string id, Group? found) => found is null ? $"Group {id} not found." : $"Group {id} is not a streams group.";

    private static void Remove(Decision decision, StreamsGroup group, StreamsMember member)
    {
        StreamsTimers.Cancel(decision, group.Id, member.Id);
        StreamsRecords.AppendMemberTombstones(decision, group.Id, member.Id);
        var last = group.Metadata;
        long? emptySinceMs = group.Members.Count == 1 ? decision.NowMs : null;
        decision.Append(StreamsRecords.NextEpoch(group, last.MetadataHash, last.ValidatedTopologyEpoch, last.LastAssignmentConfigs, emptySinceMs));
        if (group.Members.Count == 1)
        {
            // An empty group has nothing to assign, and its next member does not wait for the assignment interval.
            decision.Append(StreamsRecords.TargetEpoch(group.Id, group.Epoch + 1, 0));
        }
    }

    /// <summary>Finds the group of a heartbeat. A member that joins gets a new one if the id is free, or belongs to an empty classic group.</summary>
    private Refusal? GroupFor(StreamsGroupHeartbeatRequest request, out StreamsGroup? group)
    {
        Group? found = groups.Find(request.GroupId);
        bool joins = request.MemberEpoch == HeartbeatRules.JoinEpoch;
        group = found as StreamsGroup ?? (joins && found is null or ClassicGroup { IsEmpty: true } ? new(request.GroupId) : null);
        if (group is not null)
        {
            return null;
        }

        string advice = !joins ? "" : found is ClassicGroup ? " Stop all its members first." : " Use another application.id, or delete the group first.";
        return new(ErrorCode.GroupIdNotFound, NotFound(request.GroupId, found) + advice);
    }

    private Refusal? Report(Decision decision, StreamsReport report, PendingReply<StreamsHeartbeatResult> reply)
    {
        StreamsGroup group = report.Group;
        StreamsGroupSettings settings = configuration.Streams(group.Id);
        if (report.CheckMember(settings.MaxSize) is { } wrongMember)
        {
            return wrongMember;
        }

        if (report.CheckTopology(out StreamsTopology topology) is { } wrongTopology)
        {
            return wrongTopology;
        }

        ConfiguredTopology configured = group.Configure(topology, decision.Topics, _hash);
        if (report.CheckTasks(configured) is { } wrongTasks)
        {
            return wrongTasks;
        }

        Group? found = groups.Find(group.Id);
        if (found is ClassicGroup former)
        {
            events.Report(new ConsumerGroupEvent.Converts(group.Id, group.TypeName, "it is empty"));
            classic.Release(former, decision);
        }

        if (found != group)
        {
            _replay.Expect(group, decision);
        }

        NoteShutdown(decision, report);
        StreamsGroupHeartbeatResponse response = new StreamsRebalance(decision, report, topology, configured, settings, events).Run();

        // Topics are created with the sender's rights, which must not serve a topology that somebody else has chosen.
        bool sharesTopology = (report.Request.Topology?.Epoch ?? report.Recorded!.TopologyEpoch) == topology.Epoch;
        decision.Reply(reply, new(response, sharesTopology ? configured.MissingTopics : []));
        return null;
    }

    private Refusal? Leave(Decision decision, StreamsReport report, PendingReply<StreamsHeartbeatResult> reply)
    {
        if (report.CheckIdentity() is { } refusal)
        {
            return refusal;
        }

        (StreamsGroup group, StreamsMember member) = (report.Group, report.Recorded!);
        NoteShutdown(decision, report);
        if (report.Request.MemberEpoch == ConsumerMember.LeftForNowEpoch)
        {
            // It keeps its tasks until its session expires. With epoch 0, its successor may commit offsets for them right away.
            events.Report(new ConsumerGroupEvent.InstanceLeavesForNow(group.Id, member.InstanceId, member.Id));
            decision.CancelTimer(new(GroupTimer.StreamsRevocation, group.Id, member.Id));
            decision.Append(StreamsRecords.CurrentAssignment(group.Id, member with
            {
                Epoch = ConsumerMember.LeftForNowEpoch,
                State = StreamsMemberState.Stable,
                Assigned = member.Assigned.WithEpochs(static _ => 0),
                PendingRevocation = TaskSet.Empty,
            }));
        }
        else
        {
            events.Report(new ConsumerGroupEvent.MemberLeaves(group.Id, member.Id));
            Remove(decision, group, member);
        }

        decision.Reply(reply, new(new() { MemberId = member.Id, MemberEpoch = report.Request.MemberEpoch }, []));
        return null;
    }

    private void NoteShutdown(Decision decision, StreamsReport report)
    {
        StreamsGroup group = report.Group;
        if (report.Joins && group.ShutdownRequester is not null && group.Members.Values.All(static member => member.Epoch == ConsumerMember.LeftForNowEpoch))
        {
            // Static members stay in the group after they have shut down, and the application must be able to start again.
            group.ShutdownRequester = null;
        }

        if (report.Request.ShutdownApplication && group.ShutdownRequester is null)
        {
            group.ShutdownRequester = report.Request.MemberId;
            events.Report(new StreamsGroupEvent.ShutdownRequested(group.Id, report.Request.MemberId));
            decision.OnFailed((_, _) => group.ShutdownRequester = group.IsEmpty ? null : group.ShutdownRequester);
        }
    }
}
