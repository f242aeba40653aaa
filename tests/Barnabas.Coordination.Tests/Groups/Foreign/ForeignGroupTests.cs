using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Groups.Consumers;
using Barnabas.Coordination.Tests.Groups.Migration;
using Barnabas.Coordination.Tests.Groups.Offsets;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Tests.Groups.Foreign;

/// <summary>Nothing that is written under the id of a Streams group may keep Apache Kafka from loading the partition.</summary>
public sealed class ForeignGroupTests
{
    private const string Id = ConsumerBench.GroupId;
    private const int SessionMs = 45_000;

    private static readonly ClientOrigin Origin = new(9, "client", "host");

    private readonly MigrationBench _bench = new();

    private GroupBench Bench => _bench.Bench;

    [Fact]
    public void A_classic_member_takes_over_a_Streams_group_with_its_offsets_when_the_sessions_have_ended()
    {
        Load(Offset(), StreamsEpoch(), StreamsMember());
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, _bench.Join("", "foo").ErrorCode);
        Assert.Equal(ErrorCode.UnknownMemberId, Commit());
        Bench.Advance(SessionMs);
        Assert.Equal(ErrorCode.GroupIdNotFound, _bench.Consumers.Join("a", "foo").ErrorCode);

        Assert.Equal(ErrorCode.None, _bench.Join("", "foo").ErrorCode);

        Assert.Equal("-22 -21 -20 -19 -17 -23 2", Written());
        Assert.Equal(1, Bench.Shard.Offsets.Count);
        Assert.Equal(GroupType.Classic, Bench.Replayed().Groups.Find(Id)!.Type);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_empty_Streams_group_takes_commits_and_ends_with_tombstones_of_its_own_type(bool expires)
    {
        Load(StreamsEpoch());
        Assert.Equal(ErrorCode.None, Commit());

        if (expires)
        {
            Bench.Advance(2 * Bench.Configuration.Broker.OffsetsRetentionMs);
        }
        else
        {
            Assert.Equal(ErrorCode.None, Delete());
        }

        Assert.Equal("1 -1 -20 -17 -23", Written());
        Assert.Empty(Bench.Shard.Groups.All);
    }

    [Fact]
    public void Records_that_an_earlier_release_left_under_a_classic_group_end_with_that_group()
    {
        Load(StreamsEpoch(), new(GroupMetadataKey.RecordType, new GroupMetadataKey { Group = Id }, new GroupMetadataValue { ProtocolType = "consumer" }, 3));
        Assert.Equal(GroupType.Classic, _bench.Group.Type);

        Assert.Equal(ErrorCode.None, _bench.Consumers.Join("a", "foo").ErrorCode);

        Assert.StartsWith("-2 -20 -17 -23 5 ", Written());
        _bench.Consumers.CheckReplay();
    }

    [Fact]
    public void Groups_are_listed_with_their_type()
    {
        Load(StreamsEpoch());

        var listed = Bench.Ask<ListGroupsResponse>((shard, decision, reply) => shard.Administration.List(decision, new(), reply)).Groups.Single();

        Assert.Equal(("streams", "streams", "Empty"), (listed.GroupType, listed.ProtocolType, listed.GroupState));
    }

    private static CoordinatorRecord StreamsEpoch() => Value(StreamsGroupMetadataKey.RecordType, new StreamsGroupMetadataKey { GroupId = Id });

    private static CoordinatorRecord StreamsMember() => Value(StreamsGroupMemberMetadataKey.RecordType, new StreamsGroupMemberMetadataKey { GroupId = Id, MemberId = "m" });

    /// <summary>Any value will do, because none is read.</summary>
    private static CoordinatorRecord Value(short type, IMessage key) => new(type, key, new ShareGroupMetadataValue(), 0);

    private CoordinatorRecord Offset() => OffsetBench.Record(Id, "foo", 0, new() { Offset = 5, CommitTimestamp = Bench.NowMs, TopicId = ConsumerBench.Foo });

    private void Load(params CoordinatorRecord[] records)
    {
        foreach (CoordinatorRecord record in records)
        {
            Bench.ReplayFromLog(record);
        }

        Bench.Restart();
        Bench.TakeRecords();
    }

    /// <summary>The types of the new records, with a minus for tombstones.</summary>
    private string Written() => string.Join(' ', Bench.TakeRecords().Select(record => record.IsTombstone ? -record.Type : record.Type));

    private ErrorCode Commit() => Bench
        .Ask<OffsetCommitResponse>((shard, decision, reply) => shard.Offsets.Commit(decision, Origin, OffsetBench.CommitOf(Id, "foo", (0, 9)), reply))
        .Topics.Single().Partitions.Single().ErrorCode;

    private ErrorCode Delete() => Bench.Ask<DeleteGroupsResponse>((shard, decision, reply) => shard.Administration.Delete(decision, [Id], reply)).Results.Single().ErrorCode;
}
