using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Wire;

/// <summary>The requests about share groups that scenarios and the access matrix have in common.</summary>
internal static class ShareRequests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    /// <summary>Lets a single node keep share state, and assign partitions without a delay.</summary>
    public static void Enable(Dictionary<string, string> settings)
    {
        settings["share.coordinator.state.topic.num.partitions"] = "1";
        settings["share.coordinator.state.topic.replication.factor"] = "1";
        settings["share.coordinator.state.topic.min.isr"] = "1";
        settings["group.share.assignment.interval.ms"] = "0";
        settings["group.share.max.session.timeout.ms"] = "3600000";
        settings["group.share.session.timeout.ms"] = "3600000";
    }

    public static ShareGroupHeartbeatRequest Heartbeat(string group, string member, int epoch, params string[] topics) =>
        new() { GroupId = group, MemberId = member, MemberEpoch = epoch, SubscribedTopicNames = topics is [] ? null : [.. topics] };

    public static AlterShareGroupOffsetsRequest Alter(string group, string topic, params (int Partition, long Offset)[] starts) => new()
    {
        GroupId = group,
        Topics = [new() { TopicName = topic, Partitions = starts.ToList().ConvertAll<AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition>(
            static start => new() { PartitionIndex = start.Partition, StartOffset = start.Offset }) }],
    };

    public static DescribeShareGroupOffsetsRequest Offsets(string group, string? topic = null, params int[] partitions) =>
        new() { Groups = [new() { GroupId = group, Topics = topic is null ? null : [new() { TopicName = topic, Partitions = [.. partitions] }] }] };

    /// <summary>Waits until the group's coordinator has recorded the state of so many partitions.</summary>
    public static Task AwaitStateAsync(this Peer peer, string group, int partitions) =>
        Poll.UntilAsync($"group {group} has state for {partitions} partitions", Bound, async () =>
    {
        await peer.PrepareAsync(new FindCoordinatorRequest { Key = group }, 3);
        var described = (await peer.PrepareAsync(Offsets(group), 1)).Groups[0];
        return described.ErrorCode == ErrorCode.None && described.Topics.Sum(static topic => topic.Partitions.Count) == partitions;
    });
}
