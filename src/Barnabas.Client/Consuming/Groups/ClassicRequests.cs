using Barnabas.Client.Consuming.Assignors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>Builds a member's requests in the classic protocol. Their content is fixed when they are built, even if they are sent later. Stateless.</summary>
internal sealed class ClassicRequests(ConsumerOptions options, IReadOnlyList<IConsumerAssignor> assignors)
{
    public const string ProtocolType = "consumer";

    private const short FirstJoinWithReason = 8;
    private const short FirstSyncWithProtocol = 5;
    private const short FirstLeaveOfMany = 3;
    private const short FirstLeaveWithReason = 5;
    private const int MaxReasonLength = 255;

    /// <summary>
    /// Contains the subscription, the partitions that the member owns, those it was last assigned and in which generation, and the reason for joining
    /// (KIP-800).
    /// </summary>
    public MembershipStep.Ask Join(string memberId, GroupSubscription subscription, IReadOnlyCollection<TopicPartition> owned, (IReadOnlyCollection<TopicPartition> Partitions, int Generation) last, string reason)
    {
        List<JoinGroupRequest.JoinGroupRequestProtocol> protocols =
            [.. assignors.Select(assignor => new JoinGroupRequest.JoinGroupRequestProtocol { Name = assignor.Name, Metadata = ConsumerProtocolCodec.Encode(SubscriptionFor(assignor, subscription, owned, last)) })];
        return new(ApiKey.JoinGroup, version => new JoinGroupRequest
        {
            GroupId = options.GroupId!,
            SessionTimeoutMs = options.SessionTimeoutMs,
            RebalanceTimeoutMs = options.MaxPollIntervalMs,
            MemberId = memberId,
            GroupInstanceId = options.GroupInstanceId,
            ProtocolType = ProtocolType,
            Protocols = protocols,
            Reason = version >= FirstJoinWithReason ? Short(reason) : null,
        });
    }

    /// <summary>Only the leader sends assignments; they are empty for the other members.</summary>
    public MembershipStep.Ask Sync(string memberId, int generation, string? protocol, IReadOnlyDictionary<string, IReadOnlyList<TopicPartition>> assignments)
    {
        List<SyncGroupRequest.SyncGroupRequestAssignment> encoded =
            [.. assignments.Select(static pair => new SyncGroupRequest.SyncGroupRequestAssignment { MemberId = pair.Key, Assignment = ConsumerProtocolCodec.Encode(pair.Value) })];
        return new(ApiKey.SyncGroup, version => new SyncGroupRequest
        {
            GroupId = options.GroupId!,
            GenerationId = generation,
            MemberId = memberId,
            GroupInstanceId = options.GroupInstanceId,
            ProtocolType = version >= FirstSyncWithProtocol ? ProtocolType : null,
            ProtocolName = version >= FirstSyncWithProtocol ? protocol : null,
            Assignments = encoded,
        });
    }

    public MembershipStep.Ask Heartbeat(string memberId, int generation) =>
        new(ApiKey.Heartbeat, _ => new HeartbeatRequest { GroupId = options.GroupId!, GenerationId = generation, MemberId = memberId, GroupInstanceId = options.GroupInstanceId });

    /// <summary>Null if no LeaveGroup is needed, because the coordinator never knew the member, or the member is to stay in the group.</summary>
    public MembershipStep.Ask? Leave(string memberId, GroupMembershipOperation operation, string reason)
    {
        bool leaves = operation switch
        {
            GroupMembershipOperation.LeaveGroup => true,
            GroupMembershipOperation.RemainInGroup => false,
            _ => options.GroupInstanceId is null,
        };
        return leaves && memberId.Length > 0 ? new(ApiKey.LeaveGroup, version => LeaveIn(version, memberId, reason)) : null;
    }

    private LeaveGroupRequest LeaveIn(short version, string memberId, string reason) => version >= FirstLeaveOfMany
        ? new()
        {
            GroupId = options.GroupId!,
            Members = [new() { MemberId = memberId, GroupInstanceId = options.GroupInstanceId, Reason = version >= FirstLeaveWithReason ? Short(reason) : null }],
        }
        : new() { GroupId = options.GroupId!, MemberId = memberId };

    private static string Short(string reason) => reason.Length > MaxReasonLength ? reason[..MaxReasonLength] : reason;

    private ConsumerProtocolSubscription SubscriptionFor(
        IConsumerAssignor assignor, GroupSubscription subscription, IReadOnlyCollection<TopicPartition> owned, (IReadOnlyCollection<TopicPartition> Partitions, int Generation) last) => new()
        {
            Topics = [.. subscription.Topics.Order(StringComparer.Ordinal)],
            UserData = assignor.UserData(last.Partitions, last.Generation) is { } data ? data : default(ReadOnlyMemory<byte>?),
            OwnedPartitions = [.. owned.GroupBy(static p => p.Topic).OrderBy(static topic => topic.Key, StringComparer.Ordinal)
                .Select(static topic => new ConsumerProtocolSubscription.TopicPartition { Topic = topic.Key, Partitions = [.. topic.Select(static p => p.Partition).Order()] })],
            // The generation in which the owned partitions were assigned, not a later one that the member joined but never synced: a member that was assigned
            // them in the later one takes precedence.
            GenerationId = last.Generation,
            RackId = options.ClientRack.Length > 0 ? options.ClientRack : null,
        };
}
