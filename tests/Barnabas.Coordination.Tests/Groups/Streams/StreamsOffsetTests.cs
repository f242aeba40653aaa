using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Groups.Offsets;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Streams;

/// <summary>The offsets of a Streams group, its end, and its id in the hands of other protocols.</summary>
public sealed class StreamsOffsetTests
{
    private const string Id = StreamsBench.Id;

    private readonly StreamsBench _streams = new();

    private GroupBench Bench => _streams.Bench;

    [Fact]
    public void An_older_epoch_commits_only_for_tasks_that_the_member_has_had_since()
    {
        SimulatedThread a = _streams.Join("a");
        _streams.Settle();
        SimulatedThread b = _streams.Join("b");
        _streams.Settle();

        Assert.Equal([ErrorCode.None, ErrorCode.None], Commits("a", 2, partition: 0));
        Assert.Equal([ErrorCode.StaleMemberEpoch, ErrorCode.IllegalGeneration], Commits("a", 2, partition: 1));
        Assert.Equal([ErrorCode.StaleMemberEpoch, ErrorCode.IllegalGeneration], Commits("b", 2, partition: 1));
        Assert.Equal([ErrorCode.None, ErrorCode.None], Commits("b", b.Epoch, partition: 1));
        Assert.Equal([ErrorCode.StaleMemberEpoch, ErrorCode.IllegalGeneration], Commits("a", a.Epoch + 1));
        Assert.Equal([ErrorCode.UnknownMemberId, ErrorCode.UnknownMemberId], Commits("c", a.Epoch));
        Assert.Equal([ErrorCode.UnknownMemberId, ErrorCode.None], Commits("", -1));
        Assert.Equal(ErrorCode.UnsupportedVersion, Commit("a", a.Epoch, version: 8));
        Assert.Equal(
            [ErrorCode.None, ErrorCode.None, ErrorCode.StaleMemberEpoch, ErrorCode.UnknownMemberId],
            new (string? Id, int Epoch)[] { (null, -1), ("a", a.Epoch), ("a", 2), ("c", 2) }.Select(one => _streams.Group.CheckOffsetFetch(one.Id, one.Epoch)));
    }

    [Fact]
    public void Of_several_subtopologies_that_read_a_topic_only_the_last_permits_commits_with_an_older_epoch()
    {
        _streams.Bench.ChangeTopics(static topics => topics.With("in", 1));
        foreach (string id in (string[])["a", "b", "c"])
        {
            _streams.Join(id, change: static request => request.Topology!.Subtopologies =
                [new() { SubtopologyId = "1", SourceTopics = ["in"] }, new() { SubtopologyId = "0", SourceTopics = ["in"] }]);
            _streams.Settle();
        }

        Assert.Equal([ErrorCode.StaleMemberEpoch, ErrorCode.IllegalGeneration], Commits(OwnerOf("0_0").Id, OwnerOf("0_0").Epoch - 1));
        Assert.Equal([ErrorCode.None, ErrorCode.None], Commits(OwnerOf("1_0").Id, OwnerOf("1_0").Epoch - 1));

        SimulatedThread OwnerOf(string task) => _streams.Threads.Single(thread => StreamsBench.Text(thread.Running) == task);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Offsets_stay_while_the_group_has_members_and_then_end_with_it(bool expires)
    {
        _streams.Settings = _streams.Settings with { SessionTimeoutMs = int.MaxValue };
        SimulatedThread a = _streams.Join("a");
        Commit("a", a.Epoch);
        Bench.Advance(2 * Bench.Configuration.Broker.OffsetsRetentionMs);
        Assert.Equal((1, ErrorCode.NonEmptyGroup), (Bench.Shard.Offsets.Count, Delete()));
        a.Leave();
        Bench.Restart();
        Bench.Advance(Bench.Configuration.Broker.OffsetsRetentionMs - 1);
        Assert.Equal(1, Bench.Shard.Offsets.Count);
        _streams.Written();

        if (expires)
        {
            Bench.Advance(Bench.Configuration.Broker.OffsetsRetentionCheckIntervalMs);
        }
        else
        {
            Assert.Equal(ErrorCode.None, Delete());
        }

        Assert.Equal("-1 -20 -17 -23", _streams.Written());
        Assert.Empty(Bench.Shard.Groups.All);
    }

    [Fact]
    public void An_empty_group_changes_between_the_classic_and_the_Streams_protocol_and_keeps_its_offsets()
    {
        Commit("", -1);
        SimulatedThread a = _streams.Join("a");
        Assert.StartsWith("1 -2 19 ", _streams.Written());
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, JoinClassic().Response().ErrorCode);
        a.Leave();
        Assert.Equal(ErrorCode.GroupIdNotFound, JoinConsumer());
        _streams.Written();

        JoinClassic();

        Assert.Equal("-20 -17 -23 2", _streams.Written());
        Assert.Equal(ErrorCode.GroupIdNotFound, _streams.TryJoin(static _ => { }).ErrorCode);
        Assert.Equal((1, GroupType.Classic), (Bench.Shard.Offsets.Count, Bench.Replayed().Groups.Find(Id)!.Type));
    }

    [Fact]
    public void Records_that_an_earlier_release_left_under_a_classic_group_end_with_that_group()
    {
        _streams.Join("a");
        Bench.ReplayFromLog(new(GroupMetadataKey.RecordType, new GroupMetadataKey { Group = Id }, new GroupMetadataValue { ProtocolType = "consumer" }, 3));
        Bench.Restart();
        _streams.Written();

        _streams.Join("b");

        Assert.StartsWith("-2 -22 -21 -19 -20 -17 -23 19 ", _streams.Written());
        Assert.Equal(["b"], _streams.Group.Members.Keys);
        Bench.CheckReplay(StreamsBench.Text);
    }

    private ErrorCode[] Commits(string member, int epoch, int partition = 0) =>
    [
        Commit(member, epoch, partition),
        Bench.Ask<TxnOffsetCommitResponse>((shard, decision, reply) => shard.TransactionalOffsets.Commit(
            decision,
            new(5, "client", "host"),
            new()
            {
                GroupId = Id,
                MemberId = member,
                GenerationId = epoch,
                ProducerId = 7,
                Topics = [new() { Name = "in", Partitions = [new() { PartitionIndex = partition }] }],
            },
            reply)).Topics.Single().Partitions.Single().ErrorCode,
    ];

    private ErrorCode Commit(string member, int epoch, int partition = 0, short version = 9)
    {
        OffsetCommitRequest request = OffsetBench.CommitOf(Id, "in", (partition, 9));
        (request.MemberId, request.GenerationIdOrMemberEpoch) = (member, epoch);
        return Bench.Ask<OffsetCommitResponse>((shard, decision, reply) => shard.Offsets.Commit(decision, new(version, "client", "host"), request, reply))
            .Topics.Single().Partitions.Single().ErrorCode;
    }

    private ErrorCode Delete() =>
        Bench.Ask<DeleteGroupsResponse>((shard, decision, reply) => shard.Administration.Delete(decision, [Id], reply)).Results.Single().ErrorCode;

    private PendingReply<JoinGroupResponse> JoinClassic() => Bench.Send<JoinGroupResponse>((shard, decision, reply) => shard.Join(
        decision,
        new(3, "client", "host"),
        new() { GroupId = Id, SessionTimeoutMs = 30_000, RebalanceTimeoutMs = 30_000, ProtocolType = "consumer", Protocols = [new() { Name = "stream" }] },
        reply));

    private ErrorCode JoinConsumer() => Bench.Ask<ConsumerGroupHeartbeatResponse>((shard, decision, reply) => shard.Consumers.Heartbeat(
        decision,
        new(1, "client", "host"),
        new() { GroupId = Id, MemberId = "c", RebalanceTimeoutMs = 30_000, SubscribedTopicNames = ["in"], TopicPartitions = [] },
        reply)).ErrorCode;
}
