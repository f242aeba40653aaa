using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Control;

public sealed class ElectionTests
{
    private const sbyte Preferred = 0;
    private const sbyte Unclean = 1;

    private TestController _controller = new(brokers: 3);

    [Fact]
    public void Leadership_returns_to_the_preferred_replica_once_it_is_in_sync()
    {
        Guid topic = _controller.Assign("t", [1, 2]);
        Assert.Equal(ErrorCode.ElectionNotNeeded, Elect(Preferred));
        _controller.Fence(1);
        Assert.Equal((ErrorCode.PreferredLeaderNotAvailable, 2), (Elect(Preferred), LeaderOf(topic)));
        _controller.Heartbeat(1);
        Assert.Equal((ErrorCode.PreferredLeaderNotAvailable, 2), (Elect(Preferred), LeaderOf(topic)));
        _controller.ReportIsr(topic, 1, 2);
        Assert.Equal((ErrorCode.None, 1), (Elect(Preferred), LeaderOf(topic)));
    }

    [Fact]
    public void Unclean_election_is_only_for_partitions_without_a_leader()
    {
        Guid topic = _controller.Assign("t", [1, 2]);
        Assert.Equal(ErrorCode.ElectionNotNeeded, Elect(Unclean));
        _controller.ReportIsr(topic, 1);
        _controller.Fence(1);
        Assert.Equal((ErrorCode.None, 2), (Elect(Unclean), LeaderOf(topic)));
        Assert.Equal(PartitionRegistration.Recovering, _controller.Image.Topics.Partition(topic, 0)!.LeaderRecoveryState);
        _controller.Fence(2);
        Assert.Equal(ErrorCode.EligibleLeadersNotAvailable, Elect(Unclean));
    }

    [Fact]
    public void Request_for_all_partitions_returns_those_that_needed_an_election()
    {
        _controller.Assign("fine", [2, 1]);
        Guid topic = _controller.Assign("t", [1, 2]);
        _controller.Fence(1);
        _controller.Heartbeat(1);
        _controller.ReportIsr(topic, 1, 2);
        var response = _controller.Apply(_controller.Controller.ElectLeaders(new() { TopicPartitions = null }));
        Assert.Equal([("fine", 0), ("t", 1)], response.ReplicaElectionResults.Select(static result => (result.Topic, result.PartitionResult.Count)));
    }

    [Fact]
    public void Unknown_partitions_and_elections_are_refused()
    {
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Elect(Preferred));
        _controller.Assign("t", [1]);
        var response = _controller.Apply(_controller.Controller.ElectLeaders(Request(7)));
        Assert.Equal((ErrorCode.InvalidRequest, "Unknown election type 7"), (response.ErrorCode, response.ReplicaElectionResults[0].PartitionResult[0].ErrorMessage));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void Leaders_are_balanced_when_the_interval_is_over_if_that_is_enabled(bool isEnabled, int leader)
    {
        _controller = new(brokers: 3, balancesLeaders: isEnabled);
        Guid topic = _controller.Assign("t", [1, 2]);
        _controller.Fence(1);
        _controller.Heartbeat(1);
        _controller.ReportIsr(topic, 1, 2);
        Pass(_controller.Controller.Options.LeaderImbalanceCheckIntervalMs - 1);
        Assert.Equal(2, LeaderOf(topic));
        Pass(1);
        Assert.Equal(leader, LeaderOf(topic));
    }

    [Fact]
    public void Partition_without_a_leader_gets_one_when_unclean_elections_are_allowed_later()
    {
        Guid topic = _controller.Assign("t", [1, 2]);
        _controller.ReportIsr(topic, 1);
        _controller.Fence(1);
        Pass(_controller.Controller.Options.UncleanElectionIntervalMs);
        Assert.Equal(PartitionRegistration.NoLeader, LeaderOf(topic));

        _controller.Apply(_controller.Controller.IncrementalAlterConfigs(new()
        {
            Resources = [new() { ResourceType = 2, ResourceName = "t", Configs = [new() { Name = "unclean.leader.election.enable", Value = "true" }] }],
        }));
        Pass(_controller.Controller.Options.UncleanElectionIntervalMs);
        Assert.Equal(2, LeaderOf(topic));
    }

    private static ElectLeadersRequest Request(sbyte type) => new() { ElectionType = type, TopicPartitions = [new() { Topic = "t", Partitions = [0] }] };

    private int LeaderOf(Guid topic) => _controller.Image.Topics.Partition(topic, 0)!.Leader;

    private ErrorCode Elect(sbyte type) => _controller.Apply(_controller.Controller.ElectLeaders(Request(type))).ReplicaElectionResults[0].PartitionResult[0].ErrorCode;

    private void Pass(long milliseconds)
    {
        _controller.NowMs += milliseconds;
        while (_controller.Apply(_controller.Controller.ElectLeadersWhenDue(_controller.Context)))
        {
        }
    }
}
