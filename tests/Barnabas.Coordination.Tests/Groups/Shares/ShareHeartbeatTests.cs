using Barnabas.Coordination.Tests.Groups.Offsets;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Shares;

public sealed class ShareHeartbeatTests
{
    private const string Id = ShareBench.Id;

    private readonly ShareBench _bench = new();

    [Fact]
    public void The_first_member_gets_its_partitions_with_a_quick_second_heartbeat()
    {
        _bench.Host.Settings = new();

        var joined = _bench.Join("a", "foo");
        Assert.Equal((2, 100, ""), (joined.MemberEpoch, joined.HeartbeatIntervalMs, _bench.PartitionsOf(joined)));
        Assert.Equal("10 11 13 12 15 14 15", _bench.Written());

        var next = _bench.Beat("a");
        Assert.Equal((3, 5000, "foo-0 foo-1"), (next.MemberEpoch, next.HeartbeatIntervalMs, _bench.PartitionsOf(next)));
        Assert.Equal("11 13 12 14", _bench.Written());

        Assert.Null(_bench.Beat("a").Assignment);
        Assert.Null(_bench.Beat("a").Assignment);
        Assert.Equal("", _bench.Written());
    }

    [Fact]
    public void A_new_member_waits_for_the_assignment_interval_and_no_longer()
    {
        _bench.Host.Settings = new();
        _bench.Join("a", "bar");
        _bench.Beat("a");
        _bench.Shard.Advance(300);

        var joined = _bench.Join("b", "bar");
        Assert.Equal((700, ""), (joined.HeartbeatIntervalMs, _bench.PartitionsOf(joined)));

        _bench.Shard.Advance(700);
        Assert.Equal("bar-0", _bench.PartitionsOf(_bench.Beat("b")));
        Assert.Null(_bench.Beat("a").Assignment);
    }

    [Fact]
    public void A_member_loses_a_topic_as_soon_as_it_unsubscribes()
    {
        _bench.Host.Settings = new();
        _bench.Join("a", "foo", "bar");
        _bench.Beat("a");

        Assert.Equal("bar-0", _bench.PartitionsOf(_bench.Beat("a", ["bar"])));
    }

    [Fact]
    public void The_partitions_of_a_silent_member_go_to_the_others_also_after_a_load()
    {
        _bench.Join("a", "foo");
        _bench.Join("b", "foo");
        Assert.Equal("foo-0", _bench.PartitionsOf(_bench.Beat("a")));
        _bench.Shard.Restart();
        _bench.Shard.Advance(44_999);
        Assert.Null(_bench.Beat("a").Assignment);

        _bench.Shard.FailNextAppend(ErrorCode.CoordinatorNotAvailable);
        _bench.Shard.Advance(1000);

        Assert.Equal("foo-0 foo-1", _bench.PartitionsOf(_bench.Beat("a")));
        Assert.Equal(ErrorCode.UnknownMemberId, _bench.Beat("b").ErrorCode);
    }

    [Fact]
    public void The_last_member_leaves_an_empty_group_that_never_expires()
    {
        _bench.Join("a", "foo");
        _bench.Written();

        Assert.Equal(-1, _bench.Leave("a").MemberEpoch);
        _bench.Shard.Advance(30L * 24 * 3_600_000);

        Assert.Equal("-14 -13 -10 11 12", _bench.Written());
        var listed = _bench.Shard.Ask<ListGroupsResponse>((shard, decision, reply) => shard.Administration.List(decision, new(), reply)).Groups.Single();
        Assert.Equal(("share", "share", "Empty"), (listed.GroupType, listed.ProtocolType, listed.GroupState));
    }

    [Theory]
    [InlineData(0, ErrorCode.None)]
    [InlineData(1, ErrorCode.FencedMemberEpoch)]
    [InlineData(2, ErrorCode.None)]
    [InlineData(4, ErrorCode.FencedMemberEpoch)]
    [InlineData(-2, ErrorCode.InvalidRequest)]
    public void A_member_may_rejoin_or_send_its_previous_epoch_and_then_gets_its_assignment_again(int epoch, ErrorCode error)
    {
        _bench.Join("a", "bar");
        Assert.Equal(3, _bench.Beat("a").MemberEpoch);

        var response = _bench.Send(new() { GroupId = Id, MemberId = "a", MemberEpoch = epoch, SubscribedTopicNames = epoch == 0 ? ["bar"] : null });

        Assert.Equal((error, error == ErrorCode.None ? "bar-0" : null), (response.ErrorCode, _bench.PartitionsOf(response)));
    }

    [Fact]
    public void Refused_heartbeats_write_nothing()
    {
        Assert.Equal(ErrorCode.InvalidRequest, _bench.Join("a").ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, _bench.Join(" ", "foo").ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, _bench.Join(new('m', 37), "foo").ErrorCode);
        Assert.Equal(ErrorCode.InvalidRequest, _bench.Send(new() { GroupId = Id, MemberId = "a", RackId = "", SubscribedTopicNames = ["foo"] }).ErrorCode);
        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Leave("a").ErrorCode);
        Assert.Empty(_bench.Shard.Log);
    }

    [Fact]
    public void A_full_group_admits_only_its_own_members()
    {
        _bench.Host.Settings = new() { MaxSize = 1 };
        _bench.Join("a", "foo");

        Assert.Equal(ErrorCode.GroupMaxSizeReached, _bench.Join("b", "foo").ErrorCode);
        Assert.Equal(ErrorCode.None, _bench.Join("a", "foo").ErrorCode);
    }

    [Fact]
    public void The_id_of_a_group_that_only_has_offsets_is_refused()
    {
        Assert.Equal(ErrorCode.None, Commit());

        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Join("a", "foo").ErrorCode);
        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Alter("foo", (0, 1)).ErrorCode);
        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Shard.Shard.Shares.Describe(Id, _bench.Shard.Topics).ErrorCode);
    }

    [Fact]
    public void No_other_protocol_writes_under_the_id_of_a_share_group()
    {
        _bench.Visit("foo");
        var bench = _bench.Shard;
        ConsumerGroupHeartbeatRequest consumer =
            new() { GroupId = Id, MemberId = "c", RebalanceTimeoutMs = 1, SubscribedTopicNames = ["foo"], TopicPartitions = [] };
        JoinGroupRequest classic = new() { GroupId = Id, SessionTimeoutMs = 10_000, ProtocolType = "consumer", Protocols = [new() { Name = "range" }] };
        TxnOffsetCommitRequest commit = new() { GroupId = Id, ProducerId = 7, Topics = [new() { Name = "foo", Partitions = [new()] }] };

        ErrorCode[] errors =
        [
            bench.Ask<ConsumerGroupHeartbeatResponse>(
                (shard, decision, reply) => shard.Consumers.Heartbeat(decision, ShareBench.Origin, consumer, reply)).ErrorCode,
            bench.Ask<OffsetDeleteResponse>((shard, decision, reply) => shard.Offsets.Delete(decision, new() { GroupId = Id }, reply)).ErrorCode,
            bench.Ask<TxnOffsetCommitResponse>((shard, decision, reply) => shard.TransactionalOffsets.Commit(decision, new(5, "", ""), commit, reply))
                .Topics.Single().Partitions.Single().ErrorCode,
            Commit(),
        ];

        Assert.All(errors, static error => Assert.Equal(ErrorCode.GroupIdNotFound, error));
        Assert.Equal(
            ErrorCode.InconsistentGroupProtocol, bench.Ask<JoinGroupResponse>(
                (shard, decision, reply) => shard.Join(decision, ShareBench.Origin, classic, reply)).ErrorCode);
        Assert.Equal("", _bench.Written());
    }

    private ErrorCode Commit() => _bench.Shard
        .Ask<OffsetCommitResponse>((shard, decision, reply) => shard.Offsets.Commit(decision, new(9, "", ""), OffsetBench.CommitOf(Id, "foo", (0, 9)), reply))
        .Topics.Single().Partitions.Single().ErrorCode;
}
