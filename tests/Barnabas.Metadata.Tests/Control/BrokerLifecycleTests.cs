using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Tests.Control;

public sealed class BrokerLifecycleTests
{
    private readonly TestController _controller = new(brokers: 2);

    [Fact]
    public void Repeated_registration_keeps_the_epoch_and_the_leadership()
    {
        Guid topic = _controller.Assign("t", [2, 1]);
        long epoch = _controller.Image.Cluster.Broker(2)!.Epoch;

        Assert.Equal(epoch, _controller.Register(2).BrokerEpoch);
        Assert.True(_controller.Image.Cluster.IsActive(2));
        Assert.Equal(2, _controller.Image.Topics.Partition(topic, 0)!.Leader);
    }

    [Fact]
    public void Broker_that_was_shutting_down_registers_again_at_once()
    {
        _controller.Assign("t", [2, 1]);
        Assert.False(_controller.Heartbeat(2, wantShutDown: true).ShouldShutDown);

        Assert.Equal(ErrorCode.None, _controller.Register(2, Guid.NewGuid()).ErrorCode);
    }

    [Fact]
    public void Shutdown_does_not_wait_for_records_that_were_written_after_the_handover()
    {
        _controller.Assign("t", [2, 1]);
        _controller.Heartbeat(2, wantShutDown: true);
        _controller.Assign("u", [1]);
        Assert.False(_controller.Heartbeat(2, wantShutDown: true).ShouldShutDown);
        _controller.Heartbeat(1);
        _controller.Assign("v", [1]);

        Assert.True(_controller.Heartbeat(2, wantShutDown: true).ShouldShutDown);
    }

    [Fact]
    public void New_controller_gives_sessions_only_to_unfenced_brokers_and_fences_the_silent_ones()
    {
        _controller.Fence(2);
        _controller.Apply(_controller.Controller.Activate([], _controller.Context));
        Assert.Equal(ErrorCode.None, _controller.Register(2, Guid.NewGuid()).ErrorCode);
        Assert.False(_controller.Apply(_controller.Controller.FenceStaleBroker(_controller.Context)));

        _controller.LetExpire(1);
        Assert.True(_controller.Image.Cluster.Broker(1)!.Fenced);
    }

    [Theory]
    [InlineData(11, 1)]
    [InlineData(12, 0)]
    public void Follower_that_is_fenced_ends_the_leader_epoch_only_for_brokers_before_3_6(short level, int leaderEpoch)
    {
        var controller = new TestController(brokers: 2, version: MetadataVersion.FromLevel(level));
        Guid topic = controller.Assign("t", [1, 2]);
        controller.Fence(2);
        Assert.Equal(leaderEpoch, controller.Image.Topics.Partition(topic, 0)!.LeaderEpoch);
    }

    [Fact]
    public void Broker_that_does_not_name_a_finalized_feature_is_refused()
    {
        VersionRange range = SupportedFeatures.All[FeatureName.MetadataVersion];
        var response = _controller.Apply(_controller.Controller.RegisterBroker(
            new()
            {
                BrokerId = 3,
                ClusterId = "cluster",
                LogDirs = [TestController.DirectoryOf(3)],
                Features = [new() { Name = FeatureName.MetadataVersion, MinSupportedVersion = range.Min, MaxSupportedVersion = range.Max }],
            },
            _controller.Context));
        Assert.Equal(ErrorCode.UnsupportedVersion, response.ErrorCode);
    }

    [Fact]
    public void Last_known_leader_is_not_elected_while_it_is_fenced()
    {
        Guid topic = _controller.Assign("t", [2]);
        _controller.Crash(2);
        _controller.Fence(1);
        _controller.Heartbeat(1);

        Assert.Equal([2], _controller.Image.Topics.Partition(topic, 0)!.LastKnownElr);
        Assert.Equal(PartitionRegistration.NoLeader, _controller.Image.Topics.Partition(topic, 0)!.Leader);
    }
}
