using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Migration;

/// <summary>A consumer group that may not be converted back, after its last member of the consumer protocol has left.</summary>
public sealed class ClassicOnlyGroupTests
{
    private readonly MigrationBench _bench = new();
    private readonly JoinGroupResponse _joined;

    public ClassicOnlyGroupTests()
    {
        _bench.Consumers.Configuration.Broker = new() { InitialRebalanceDelayMs = 0, MigrationPolicy = ConsumerMigrationPolicy.Upgrade };
        _bench.Consumers.Join("b", "foo");
        JoinGroupResponse first = _bench.SendJoin(MigrationBench.JoinRequest("", "one", 1, [], "foo")).Response();
        _bench.Consumers.Settle();
        _joined = _bench.Join(first.MemberId, "foo");
        _bench.Sync(_joined);
        _bench.Consumers.Leave("b");
    }

    [Fact]
    public void A_classic_member_is_asked_to_take_over_the_free_partitions()
    {
        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(_joined));

        JoinGroupResponse again = _bench.Join(_joined.MemberId, "foo");
        Assert.Equal("foo[0,1,2,3,4,5]", MigrationBench.Text(_bench.Sync(again).Assignment));
        Assert.Equal(ErrorCode.None, _bench.Heartbeat(again));
        _bench.Consumers.CheckReplay();
    }

    [Fact]
    public void A_classic_member_is_asked_to_take_new_partitions()
    {
        JoinGroupResponse again = _bench.Join(_joined.MemberId, "foo");
        _bench.Sync(again);

        _bench.Bench.ChangeTopics(topics => topics.With("foo", 7));

        Assert.Equal(ErrorCode.RebalanceInProgress, _bench.Heartbeat(again));
        Assert.Equal("foo[0,1,2,3,4,5,6]", MigrationBench.Text(_bench.Sync(_bench.Join(again.MemberId, "foo")).Assignment));
    }

    [Fact]
    public void A_static_classic_member_returns_to_a_full_group()
    {
        _bench.Consumers.Configuration.Broker = _bench.Consumers.Configuration.Broker with { ConsumerMaxSize = 1 };

        Assert.Equal(ErrorCode.None, _bench.SendJoin(MigrationBench.JoinRequest("", "one", 1, [], "foo")).Response().ErrorCode);
        Assert.Equal(ErrorCode.GroupMaxSizeReached, _bench.SendJoin(MigrationBench.JoinRequest("", "two", 1, [], "foo")).Response().ErrorCode);
    }
}
