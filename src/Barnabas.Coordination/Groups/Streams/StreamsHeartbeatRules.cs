using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Groups.Streams.Topologies;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>
/// Checks a heartbeat on its own, without regard to the state of the group. Takes time in proportion to the request, so it runs before the shard.
/// </summary>
internal static class StreamsHeartbeatRules
{
    public static Refusal? Check(StreamsGroupHeartbeatRequest request) =>
        (Error(request) ?? ErrorOfLists(request)) is { } error ? new(ErrorCode.InvalidRequest, error)
        : request.Topology is { } topology ? TopologyRules.Check(topology)
        : null;

    private static string? Error(StreamsGroupHeartbeatRequest request) => request switch
    {
        _ when IsBlank(request.MemberId) || IsBlank(request.GroupId) || IsBlank(request.InstanceId) || IsBlank(request.RackId) =>
            "MemberId, GroupId, InstanceId and RackId must not be empty.",
        { MemberEpoch: HeartbeatRules.JoinEpoch, RebalanceTimeoutMs: -1 } => "RebalanceTimeoutMs must be given with the first heartbeat.",
        { MemberEpoch: HeartbeatRules.JoinEpoch } and not { ActiveTasks: [], StandbyTasks: [], WarmupTasks: [] } =>
            "A member that joins must say that it has no tasks.",
        { MemberEpoch: HeartbeatRules.JoinEpoch, Topology: null } => "A member that joins must send its topology.",
        { MemberEpoch: ConsumerMember.LeftForNowEpoch, InstanceId: null } => "Only a member with an InstanceId can leave temporarily.",
        { MemberEpoch: < ConsumerMember.LeftForNowEpoch } => $"MemberEpoch {request.MemberEpoch} is not valid.",
        { MemberEpoch: not HeartbeatRules.JoinEpoch, Topology: not null } => "A member may send its topology only when it joins.",
        _ => null,
    };

    private static string? ErrorOfLists(StreamsGroupHeartbeatRequest request)
    {
        List<StreamsGroupHeartbeatRequest.TaskIds>?[] roles = [request.ActiveTasks, request.StandbyTasks, request.WarmupTasks];
        if (roles.Count(static tasks => tasks is null) is 1 or 2)
        {
            return "ActiveTasks, StandbyTasks and WarmupTasks must be sent together.";
        }

        if (roles.Any(static tasks => tasks?.Sum(static entry => 1L + entry.Partitions.Count) > 2 * TopologyRules.MaxInputPartitions)
            || Math.Max(request.TaskOffsets?.Count ?? 0, request.TaskEndOffsets?.Count ?? 0) > TopologyRules.MaxInputPartitions)
        {
            return $"The heartbeat names more tasks than the {TopologyRules.MaxInputPartitions} that a topology can have.";
        }

        if (roles.Any(static tasks => tasks?.Exists(static entry => entry.SubtopologyId.Length > TopologyRules.MaxIdLength) == true))
        {
            return $"The id of a subtopology has more than {TopologyRules.MaxIdLength} characters.";
        }

        if (request.ClientTags is { } tags && (tags.Count > TopologyRules.MaxEntries || tags.DistinctBy(static tag => tag.Key).Count() < tags.Count))
        {
            return $"ClientTags must have distinct keys, and at most {TopologyRules.MaxEntries}.";
        }

        return HasDuplicates(request.TaskOffsets) || HasDuplicates(request.TaskEndOffsets) ? "TaskOffsets or TaskEndOffsets name a task twice." : null;
    }

    private static bool HasDuplicates(List<StreamsGroupHeartbeatRequest.TaskOffset>? offsets) =>
        offsets?.DistinctBy(static offset => (offset.SubtopologyId, offset.Partition)).Count() < offsets?.Count;

    private static bool IsBlank(string? value) => value is not null && string.IsNullOrWhiteSpace(value);
}
