using Barnabas.Broker.Controllers;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Tests.Background;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Membership;

public sealed class BrokerMembershipTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly ScriptedChannel _controller = new();
    private readonly PauseTime _time = new();
    private readonly LogLines _log = new();
    private readonly BrokerMembership _membership;
    private readonly List<Guid> _lost = [];

    public BrokerMembershipTests()
    {
        // The broker has applied everything that the controller will answer.
        var metadata = new MetadataWaitList(Threads.System, TimeProvider.System);
        metadata.OnMetadataChange(new(new(MetadataImage.Empty), new InMemoryController().Image));
        _membership = new(
            new RemoteController(_controller, metadata, TimeProvider.System),
            InMemoryController.RegistrationOf(InMemoryController.NodeId),
            () => 42,
            new() { HeartbeatInterval = Interval, JoinLimit = TimeSpan.FromSeconds(1), LeaveLimit = TimeSpan.FromSeconds(1) },
            TestTasks.On(_time, _log),
            _log)
        {
            LostDirectories = () => _lost,
            CordonedDirectories = static () => [],
            IsIdRegistered = static () => false,
            LacksDirectories = static () => false,
            IsOnlyController = static () => false,
        };
    }

    [Fact]
    public async Task Broker_joins_sends_heartbeats_and_leaves()
    {
        await JoinAsync();
        Assert.Equal(1, _membership.BrokerEpoch);
        Assert.Equal(Interval, await _time.PassAsync());
        await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { IsFenced = false });
        Assert.Equal(Interval, await _time.NextAsync());

        var left = _membership.LeaveAsync();
        Assert.True((await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { IsFenced = false })).WantShutDown);
        Assert.False(left.IsCompleted);
        await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { ShouldShutDown = true });
        await left;
        Assert.Equal(["Broker 1 is registered with epoch 1"], _log.Texts);
    }

    [Fact]
    public async Task Lost_directory_is_reported_at_once_and_from_then_on()
    {
        await JoinAsync();
        Guid lost = Guid.NewGuid();
        _lost.Add(lost);
        _membership.SendHeartbeat();
        Assert.Equal([lost], (await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { IsFenced = false })).OfflineLogDirs);
        await _time.PassAsync();
        Assert.Equal([lost], (await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { IsFenced = false })).OfflineLogDirs);
    }

    [Fact]
    public async Task Forgotten_broker_registers_again()
    {
        await JoinAsync();
        await _time.PassAsync();
        await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { ErrorCode = ErrorCode.BrokerIdNotRegistered });
        await _controller.AnswerAsync<BrokerRegistrationRequest>(new BrokerRegistrationResponse { BrokerEpoch = 2 });
        Assert.Equal(2, (await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { IsFenced = false })).BrokerEpoch);
    }

    [Fact]
    public async Task Broker_finds_a_controller_that_comes_later()
    {
        var registered = _membership.RegisterAsync();
        await _controller.AnswerAsync<BrokerRegistrationRequest>(null);
        await _controller.AnswerAsync<BrokerRegistrationRequest>(null);
        Assert.Equal(TimeSpan.FromMilliseconds(100), await _time.PassAsync());
        await _controller.AnswerAsync<BrokerRegistrationRequest>(new BrokerRegistrationResponse { BrokerEpoch = 1 });
        await registered;
        Assert.Equal(["Broker 1 cannot register and is retrying: Nobody is there.", "Broker 1 is registered with epoch 1"], _log.Texts);
    }

    [Fact]
    public async Task Start_fails_with_the_reason_of_the_controller()
    {
        var registered = _membership.RegisterAsync();
        await _controller.AnswerAsync<BrokerRegistrationRequest>(new BrokerRegistrationResponse { ErrorCode = ErrorCode.InconsistentClusterId });
        var refused = await Assert.ThrowsAsync<BrokerStartException>(() => registered);
        Assert.Equal("The controller refused the registration: InconsistentClusterId.", refused.Message);
    }

    [Fact]
    public async Task Broker_that_is_killed_sends_no_more_heartbeats()
    {
        await JoinAsync();
        await _time.NextAsync();
        _membership.Dispose();
        await Assert.ThrowsAsync<ControllerUnavailableException>(_membership.LeaveAsync);
    }

    private async Task JoinAsync()
    {
        var registered = _membership.RegisterAsync();
        await _controller.AnswerAsync<BrokerRegistrationRequest>(new BrokerRegistrationResponse { BrokerEpoch = 1 });
        await registered;
        await _time.NextAsync();
        var unfenced = _membership.UnfenceAsync();
        var heartbeat = await _controller.AnswerAsync<BrokerHeartbeatRequest>(new BrokerHeartbeatResponse { IsFenced = false });
        Assert.Equal((1, 1, 42, false, false), (heartbeat.BrokerId, heartbeat.BrokerEpoch, heartbeat.CurrentMetadataOffset, heartbeat.WantFence, heartbeat.WantShutDown));
        await unfenced;
    }
}
