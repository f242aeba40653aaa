using Barnabas.Broker.Membership;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Membership;

public sealed class MembershipMachineTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly MembershipMachine _machine = new(new() { HeartbeatInterval = Interval, JoinLimit = TimeSpan.FromSeconds(60), LeaveLimit = TimeSpan.FromSeconds(9) });

    [Fact]
    public void Broker_registers_stays_fenced_until_it_is_ready_and_then_serves()
    {
        Assert.Equal((MembershipState.Unregistered, -1), (_machine.State, _machine.BrokerEpoch));

        // The session begins with the registration, so the next heartbeat has time.
        Assert.Equal(Interval, _machine.OnRegistration(new() { BrokerEpoch = 7 }, At(0)));
        Assert.Equal((MembershipState.Fenced, 7, true), (_machine.State, _machine.BrokerEpoch, _machine.WantsFence));
        Assert.Equal(Interval, _machine.OnHeartbeat(Fenced(), At(2)));

        _machine.Unfence(At(3));
        Assert.False(_machine.WantsFence);
        Assert.Equal(Interval, _machine.OnHeartbeat(Active(), At(3)));
        Assert.Equal(MembershipState.Active, _machine.State);
    }

    [Fact]
    public void Ready_broker_that_has_not_read_its_registration_asks_again_soon()
    {
        _machine.Unfence(At(0));
        Assert.Equal(TimeSpan.Zero, _machine.OnRegistration(new() { BrokerEpoch = 7 }, At(0)));
        Assert.Equal([0, 100, 200, 400, 800, 1000, 1000], Enumerable.Range(0, 7).Select(_ => _machine.OnHeartbeat(Fenced(), At(1)).TotalMilliseconds));
        Assert.Equal(Interval, _machine.OnHeartbeat(Active(), At(1)));
    }

    [Theory]
    [InlineData(ErrorCode.DuplicateBrokerRegistration)]
    [InlineData(ErrorCode.NotController)]
    public void Registration_waits_for_a_controller_and_for_the_end_of_the_previous_session(ErrorCode obstacle)
    {
        _machine.Start(At(0));
        _machine.OnSilence("Nobody is there.", At(1));
        _machine.OnRegistration(new() { ErrorCode = obstacle }, At(59));
        Assert.Equal(MembershipState.Unregistered, _machine.State);

        _machine.OnRegistration(new() { ErrorCode = obstacle }, At(60));
        Assert.Equal((MembershipState.Left, $"The controller refused the registration: {obstacle}."), (_machine.State, _machine.Problem));
    }

    [Theory]
    [InlineData(ErrorCode.InconsistentClusterId)]
    [InlineData(ErrorCode.InvalidRegistration)]
    [InlineData(ErrorCode.UnsupportedVersion)]
    public void Registration_that_somebody_has_to_correct_fails_at_once(ErrorCode error)
    {
        _machine.OnRegistration(new() { ErrorCode = error }, At(0));
        Assert.Equal((MembershipState.Left, $"The controller refused the registration: {error}."), (_machine.State, _machine.Problem));
    }

    [Theory]
    [InlineData(ErrorCode.BrokerIdNotRegistered)]
    [InlineData(ErrorCode.StaleBrokerEpoch)]
    public void Broker_that_the_cluster_has_forgotten_registers_again_and_never_gives_up(ErrorCode error)
    {
        Join();
        Assert.Equal(TimeSpan.Zero, _machine.OnHeartbeat(new() { ErrorCode = error }, At(10)));
        Assert.Equal(MembershipState.Unregistered, _machine.State);
        _machine.OnRegistration(new() { ErrorCode = ErrorCode.UnsupportedVersion }, At(11));
        _machine.OnSilence("Nobody is there.", At(1000));

        Assert.Equal(TimeSpan.Zero, _machine.OnRegistration(new() { BrokerEpoch = 9 }, At(1001)));
        Assert.Equal((MembershipState.Fenced, 9, null), (_machine.State, _machine.BrokerEpoch, _machine.Problem));
        _machine.OnHeartbeat(Active(), At(1001));
        Assert.Equal(MembershipState.Active, _machine.State);
    }

    [Fact]
    public void Broker_that_was_fenced_after_a_silence_comes_back()
    {
        Join();
        _machine.OnHeartbeat(Fenced(), At(20));
        Assert.Equal((MembershipState.Fenced, false), (_machine.State, _machine.WantsFence));
        _machine.OnHeartbeat(Active(), At(20));
        Assert.Equal(MembershipState.Active, _machine.State);
    }

    [Fact]
    public void Broker_leaves_when_the_controller_lets_it()
    {
        Join();
        _machine.Leave(At(10));
        Assert.Equal(MembershipState.Leaving, _machine.State);
        Assert.Equal([0, 100, 200], Enumerable.Range(0, 3).Select(_ => _machine.OnHeartbeat(Active(), At(10)).TotalMilliseconds));
        _machine.OnHeartbeat(new() { ShouldShutDown = true }, At(11));
        Assert.Equal((MembershipState.Left, null), (_machine.State, _machine.Problem));
    }

    [Fact]
    public void Leaving_broker_waits_for_a_controller_only_until_it_is_fenced_anyway()
    {
        Join();
        _machine.Leave(At(10));
        _machine.OnHeartbeat(Active(), At(12));
        _machine.OnSilence("Nobody is there.", At(20));
        Assert.Equal(MembershipState.Leaving, _machine.State);
        _machine.OnSilence("Nobody is there.", At(21));
        Assert.Equal((MembershipState.Left, "Nobody is there."), (_machine.State, _machine.Problem));
    }

    [Theory]
    [InlineData(ErrorCode.BrokerIdNotRegistered)]
    [InlineData(ErrorCode.StaleBrokerEpoch)]
    public void Leaving_broker_that_is_no_member_any_more_is_done(ErrorCode error)
    {
        Join();
        _machine.Leave(At(10));
        _machine.OnHeartbeat(new() { ErrorCode = error }, At(10));
        Assert.Equal((MembershipState.Left, null), (_machine.State, _machine.Problem));
    }

    [Fact]
    public void Unregistered_broker_has_nothing_to_hand_over()
    {
        _machine.Leave(At(0));
        Assert.Equal((MembershipState.Left, null), (_machine.State, _machine.Problem));
    }

    [Fact]
    public void Broker_whose_own_controller_is_the_only_one_makes_no_second_attempt_to_leave()
    {
        _machine.OnRegistration(new() { BrokerEpoch = 7 }, At(0));
        _machine.Unfence(At(0));
        _machine.OnHeartbeat(Active(), At(0));
        _machine.OnSilence("The disk is full.", At(1), isOnlyController: true);
        Assert.Equal(MembershipState.Active, _machine.State);

        _machine.Leave(At(1));
        _machine.OnSilence("The disk is full.", At(1), isOnlyController: true);
        Assert.Equal((MembershipState.Left, "The disk is full."), (_machine.State, _machine.Problem));
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);

    private static BrokerHeartbeatResponse Fenced() => new() { IsFenced = true };

    private static BrokerHeartbeatResponse Active() => new() { IsCaughtUp = true, IsFenced = false };

    private void Join()
    {
        _machine.OnRegistration(new() { BrokerEpoch = 7 }, At(0));
        _machine.Unfence(At(0));
        _machine.OnHeartbeat(Active(), At(0));
    }
}
