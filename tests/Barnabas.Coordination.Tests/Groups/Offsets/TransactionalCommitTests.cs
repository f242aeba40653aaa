using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Coordination.Tests.Groups.Consumers;
using Barnabas.Coordination.Tests.Groups.Migration;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Offsets;

/// <summary>A transaction may only commit offsets for partitions that its member has not lost (KIP-447, KIP-1251).</summary>
public sealed class TransactionalCommitTests
{
    private readonly MigrationBench _bench = new();

    private ConsumerBench Consumers => _bench.Consumers;

    [Fact]
    public void An_older_epoch_commits_only_the_partitions_that_the_member_has_kept()
    {
        int epoch = Consumers.Join("a", "foo").MemberEpoch;
        Consumers.Join("b", "foo");
        Consumers.Settle();
        int kept = PartitionOf("a");
        int lost = PartitionOf("b");
        _bench.Bench.TakeRecords();

        Assert.Equal([ErrorCode.IllegalGeneration], Commit("a", epoch, lost));
        Assert.Equal([ErrorCode.IllegalGeneration, ErrorCode.IllegalGeneration], Commit("a", epoch, kept, lost));
        Assert.Empty(_bench.Bench.TakeRecords());
        Assert.Equal([ErrorCode.None], Commit("a", epoch, kept));
        Assert.Single(_bench.Bench.TakeRecords());
    }

    [Fact]
    public void Version_6_tells_a_missing_group_from_a_stale_epoch()
    {
        Assert.Equal([ErrorCode.IllegalGeneration], Commit("a", 1, 0));
        Assert.Equal([ErrorCode.GroupIdNotFound], CommitIn(version: 6, "a", 1, 0));

        int epoch = Consumers.Join("a", "foo").MemberEpoch;
        Consumers.Join("b", "foo");
        Consumers.Settle();
        Assert.Equal([ErrorCode.StaleMemberEpoch], CommitIn(version: 6, "a", epoch, PartitionOf("b")));
    }

    [Fact]
    public void An_older_epoch_cannot_commit_a_partition_that_the_member_lost_and_got_back()
    {
        int epoch = Consumers.Join("a", "foo").MemberEpoch;
        Consumers.Join("b", "foo");
        Consumers.Settle();
        int lost = PartitionOf("b");
        Consumers.Leave("b");
        Consumers.Settle();

        Assert.Equal([ErrorCode.IllegalGeneration], Commit("a", epoch, lost));
        Assert.Equal([ErrorCode.None], Commit("a", Consumers.Group.FindMember("a")!.Epoch, lost));
    }

    [Fact]
    public void A_classic_member_of_a_consumer_group_is_fenced_in_the_same_way()
    {
        JoinGroupResponse first = _bench.GatherClassic([("foo", [0, 1, 2, 3, 4, 5])], "foo");
        Consumers.Join("b", "foo");
        _bench.Sync(_bench.Join(first.MemberId, "foo"));
        Consumers.Settle();

        Assert.Equal([ErrorCode.IllegalGeneration], Commit(first.MemberId, first.GenerationId, PartitionOf("b")));
        Assert.Equal([ErrorCode.None], Commit(first.MemberId, first.GenerationId, PartitionOf(first.MemberId)));
    }

    [Fact]
    public void A_producer_that_names_no_member_commits_any_partition()
    {
        Consumers.Join("a", "foo");

        Assert.Equal([ErrorCode.None], Commit("", -1, 0));
    }

    [Fact]
    public void A_commit_that_the_deletion_of_its_topic_has_overtaken_is_refused()
    {
        TxnOffsetCommitRequest request = new() { GroupId = "g", ProducerId = 7, Topics = [new() { Name = "foo", Partitions = [new()] }] };
        _bench.Bench.ChangeTopics(topics => topics.With("foo", 6, FakeTopicCatalog.IdOf("new")));

        var response = _bench.Bench.Ask<TxnOffsetCommitResponse>(
            (shard, decision, reply) => shard.TransactionalOffsets.Commit(decision, new(5, "client", "host"), request, _ => ConsumerBench.Foo, reply));

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, response.Topics.Single().Partitions.Single().ErrorCode);
        Assert.Empty(_bench.Bench.Log);
    }

    [Fact]
    public void An_offset_that_was_refused_for_its_metadata_is_not_pending()
    {
        TxnOffsetCommitRequest request = new()
        {
            GroupId = "g",
            ProducerId = 7,
            Topics = [new() { Name = "foo", Partitions = [new() { CommittedMetadata = new('x', 5000) }, new() { PartitionIndex = 1 }] }],
        };

        var response = _bench.Bench.Ask<TxnOffsetCommitResponse>(
            (shard, decision, reply) => shard.TransactionalOffsets.Commit(decision, new(5, "client", "host"), request, reply));

        Assert.Equal([ErrorCode.OffsetMetadataTooLarge, ErrorCode.None], response.Topics.Single().Partitions.Select(partition => partition.ErrorCode));
        Assert.Equal(1, Assert.Single(_bench.Bench.Shard.Offsets.Pending.Of("g")).Partition);
    }

    private int PartitionOf(string memberId)
    {
        ConsumerMember member = Consumers.Group.FindMember(memberId)!;
        return member.Assigned[ConsumerBench.Foo].Keys.First();
    }

    private ErrorCode[] Commit(string memberId, int epoch, params int[] partitions) => CommitIn(version: 5, memberId, epoch, partitions);

    private ErrorCode[] CommitIn(short version, string memberId, int epoch, params int[] partitions)
    {
        TxnOffsetCommitRequest request = new()
        {
            GroupId = ConsumerBench.GroupId,
            ProducerId = 7,
            MemberId = memberId,
            GenerationId = epoch,
            Topics = [new() { Name = "foo", Partitions = [.. partitions.Select(index => new TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition { PartitionIndex = index })] }],
        };
        var response = _bench.Bench.Ask<TxnOffsetCommitResponse>((shard, decision, reply) => shard.TransactionalOffsets.Commit(decision, new(version, "client", "host"), request, reply));
        return [.. response.Topics.Single().Partitions.Select(partition => partition.ErrorCode)];
    }
}
