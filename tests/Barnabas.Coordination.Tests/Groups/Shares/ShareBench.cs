using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Coordination.Tests.Groups.Shares;

/// <summary>A group shard with one share group and its members. The topic foo has two partitions, and bar has one.</summary>
internal sealed class ShareBench
{
    public const string Id = "queue";

    public static readonly ClientOrigin Origin = new(1, "client", "/127.0.0.1");

    private readonly Dictionary<string, int> _epochs = [];

    public ShareBench()
    {
        Shard = new(NewShard, GroupRecordTypes.Codec);
        Shard.ChangeTopics(static topics => topics.With("foo", 2).With("bar", 1));
    }

    public FakeShareHost Host { get; } = new();

    public ShardBench<GroupShard> Shard { get; }

    public ShareGroup Group => Assert.IsType<ShareGroup>(Shard.Shard.Groups.Find(Id));

    /// <summary>The stored share state, as <c>topic-partition@start offset</c>.</summary>
    public string States =>
        string.Join(' ', Host.States.Select(state => $"{NameOf(state.Key.TopicId)}-{state.Key.Partition}@{state.Value.StartOffset}").Order());

    /// <summary>Everything that the records say about the share groups of a shard.</summary>
    public static string TextOf(GroupShard shard) => string.Join('\n', shard.Groups.All.OfType<ShareGroup>().SelectMany(static group => (string[])
    [
        $"{group.Id} {group.Epoch} {group.MetadataHash} {group.AssignmentEpoch} {group.AssignmentTimestampMs}",
        $"{group.State.Initializing} / {group.State.Initialized} / {string.Join(',', group.State.Deleting)}",
        .. group.Members.Values.Select(static member => $"{member} {string.Join(',', member.Topics)}").Order(),
        .. group.Targets.Select(static target => $"{target}").Order(),
    ]));

    public GroupShard NewShard() => new(new FakeGroupConfiguration(), new Random(1), new GroupEvents(NullLogger.Instance, null), Host);

    public ShareGroupHeartbeatResponse Send(ShareGroupHeartbeatRequest request)
    {
        var response = Shard.Ask<ShareGroupHeartbeatResponse>((shard, decision, reply) => shard.Shares.Heartbeat(decision, Origin, request, reply));
        if (response.ErrorCode == ErrorCode.None)
        {
            _epochs[request.MemberId] = response.MemberEpoch;
        }

        return response;
    }

    public ShareGroupHeartbeatResponse Join(string member, params string[] topics) =>
        Send(new() { GroupId = Id, MemberId = member, SubscribedTopicNames = [.. topics] });

    public ShareGroupHeartbeatResponse Beat(string member, List<string>? topics = null) =>
        Send(new() { GroupId = Id, MemberId = member, MemberEpoch = _epochs[member], SubscribedTopicNames = topics });

    public ShareGroupHeartbeatResponse Leave(string member) => Send(new() { GroupId = Id, MemberId = member, MemberEpoch = -1 });

    /// <summary>Leaves an empty group that has state for these topics.</summary>
    public void Visit(params string[] topics)
    {
        Join("visitor", topics);
        Leave("visitor");
        Shard.TakeRecords();
    }

    /// <summary>The partitions in a response, or null if it has no assignment.</summary>
    public string? PartitionsOf(ShareGroupHeartbeatResponse response) => response.Assignment is { } assignment
        ? string.Join(' ', assignment.TopicPartitions.SelectMany(topic => topic.Partitions.Select(partition => $"{NameOf(topic.TopicId)}-{partition}")).Order())
        : null;

    /// <summary>The types of the new records, with a minus for tombstones.</summary>
    public string Written() => string.Join(' ', Shard.TakeRecords().Select(static record => record.IsTombstone ? -record.Type : record.Type));

    public AlterShareGroupOffsetsResponse Alter(string topic, params (int Partition, long Offset)[] offsets) =>
        Shard.Ask<AlterShareGroupOffsetsResponse>((shard, decision, reply) => shard.Shares.Offsets.Alter(
            decision,
            new() { GroupId = Id, Topics = [new() { TopicName = topic, Partitions = [.. offsets.Select(PartitionOf)] }] },
            reply));

    public DeleteShareGroupOffsetsResponse DeleteOffsets(params string[] topics) =>
        Shard.Ask<DeleteShareGroupOffsetsResponse>((shard, decision, reply) => shard.Shares.Offsets.Delete(
            decision,
            new()
            {
                GroupId = Id,
                Topics = [.. topics.Select(
                static name => new DeleteShareGroupOffsetsRequest.DeleteShareGroupOffsetsRequestTopic { TopicName = name })]
            },
            reply));

    public PendingReply<DeleteGroupsResponse> SendDelete(params string[] ids) =>
        Shard.Send<DeleteGroupsResponse>((shard, decision, reply) => shard.Administration.Delete(decision, ids, reply));

    public ErrorCode Delete() => SendDelete(Id).Response().Results.Single().ErrorCode;

    private static AlterShareGroupOffsetsRequest.AlterShareGroupOffsetsRequestPartition PartitionOf((int Partition, long Offset) start) =>
        new() { PartitionIndex = start.Partition, StartOffset = start.Offset };

    private string NameOf(Guid topic) => Shard.Topics.Find(topic)?.Name ?? "deleted";
}
