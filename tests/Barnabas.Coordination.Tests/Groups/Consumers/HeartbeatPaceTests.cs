using Barnabas.Coordination.Groups;

namespace Barnabas.Coordination.Tests.Groups.Consumers;

public sealed class HeartbeatPaceTests
{
    private const int UsualMs = 5000;

    private readonly ConsumerBench _bench = new();

    [Fact]
    public void Member_is_asked_back_soon_until_it_has_its_partitions()
    {
        Assert.Equal(UsualMs, _bench.Join("a", "foo").HeartbeatIntervalMs);
        Assert.Equal(100, _bench.Join("b", "foo").HeartbeatIntervalMs);

        // The owner receives the new target only now.
        _bench.Bench.Advance(UsualMs);
        Assert.Equal(UsualMs, _bench.Beat("a").HeartbeatIntervalMs);
        Assert.Equal(100, _bench.Beat("b").HeartbeatIntervalMs);
        _bench.BeatWithAll("a");

        var served = _bench.Beat("b");
        Assert.Equal((3, UsualMs), (served.Assignment!.TopicPartitions.Single().Partitions.Count, served.HeartbeatIntervalMs));
    }

    [Theory]
    [InlineData(30, 10, 100)]
    [InlineData(1300, 0, 2600)]
    [InlineData(0, 700, 2800)]
    [InlineData(2200, 700, UsualMs)]
    public void Short_interval_leaves_time_for_the_response(int roundTripMs, int commitMs, int intervalMs)
    {
        _bench.Join("a", "foo");
        _bench.RoundTripMs = roundTripMs;
        _bench.Bench.LatestCommitMs = commitMs;

        Assert.Equal(intervalMs, _bench.Join("b", "foo").HeartbeatIntervalMs);
    }

    [Fact]
    public void New_member_comes_back_when_its_target_is_due()
    {
        _bench.Configuration.ConsumerDefault = new ConsumerGroupSettings { AssignmentIntervalMs = 1000 };
        _bench.Join("a", "foo");
        _bench.Bench.Advance(300);

        Assert.Equal(700, _bench.Join("b", "foo").HeartbeatIntervalMs);
        Assert.Equal(UsualMs, _bench.Beat("a").HeartbeatIntervalMs);
    }

    [Fact]
    public void Member_for_which_no_partition_is_left_keeps_the_usual_interval()
    {
        _bench.Join("a", "zar");

        Assert.Equal(UsualMs, _bench.Join("b", "zar").HeartbeatIntervalMs);
        Assert.Equal(UsualMs, _bench.Beat("b").HeartbeatIntervalMs);
    }

    [Fact]
    public void Stuck_owner_causes_few_heartbeats_and_no_records()
    {
        _bench.Configuration.ConsumerDefault = new ConsumerGroupSettings { AssignmentIntervalMs = 0, SessionTimeoutMs = 600_000 };
        _bench.Join("a", "foo");
        _bench.Join("b", "foo");
        int intervalMs = _bench.Beat("b").HeartbeatIntervalMs;
        int records = _bench.Bench.Log.Count;

        int heartbeats = 0;
        for (; intervalMs < UsualMs && heartbeats < 1000; heartbeats++)
        {
            _bench.Bench.Advance(intervalMs);
            intervalMs = _bench.Beat("b").HeartbeatIntervalMs;
        }

        Assert.InRange(heartbeats, 50, 100);
        Assert.Equal(records, _bench.Bench.Log.Count);
    }

    [Fact]
    public void Many_waiting_members_share_a_hundred_heartbeats_a_second()
    {
        _bench.Bench.ChangeTopics(static topics => topics.With("wide", 400));
        _bench.Join("owner", "wide");
        string[] members = [.. Enumerable.Range(0, 200).Select(static number => $"m{number}")];
        Array.ForEach(members, member => _bench.Join(member, "wide"));

        double perSecond = members.Sum(member => 1000.0 / _bench.Beat(member).HeartbeatIntervalMs);

        Assert.InRange(perSecond, 99, 101);
    }
}
