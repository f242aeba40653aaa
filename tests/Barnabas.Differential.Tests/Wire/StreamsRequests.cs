using Barnabas.Protocol.Messages;
using static Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Barnabas.Differential.Tests.Wire;

/// <summary>The heartbeats of members of Streams groups. Each member is a process of its own.</summary>
internal static class StreamsRequests
{
    public static StreamsGroupHeartbeatRequest Join(string group, string member, params Subtopology[] subtopologies) => new()
    {
        GroupId = group,
        MemberId = member,
        ProcessId = $"process-{member}",
        RebalanceTimeoutMs = 60_000,
        ActiveTasks = [],
        StandbyTasks = [],
        WarmupTasks = [],
        Topology = new() { Subtopologies = [.. subtopologies] },
    };

    /// <summary>Reports tasks of subtopology 0.</summary>
    public static StreamsGroupHeartbeatRequest Beat(string group, string member, int epoch, int[]? active = null, int[]? standby = null) => new()
    {
        GroupId = group,
        MemberId = member,
        MemberEpoch = epoch,
        ActiveTasks = active is null ? null : Tasks(active),
        StandbyTasks = active is null ? null : Tasks(standby ?? []),
        WarmupTasks = active is null ? null : [],
    };

    public static Subtopology Reader(string topic, params TopicInfo[] changelogs) =>
        new() { SubtopologyId = "0", SourceTopics = [topic], StateChangelogTopics = [.. changelogs] };

    public static StreamsGroupHeartbeatRequest With(this StreamsGroupHeartbeatRequest request, Action<StreamsGroupHeartbeatRequest> change)
    {
        change(request);
        return request;
    }

    private static List<TaskIds> Tasks(int[] partitions) => partitions.Length == 0 ? [] : [new() { SubtopologyId = "0", Partitions = [.. partitions] }];
}
