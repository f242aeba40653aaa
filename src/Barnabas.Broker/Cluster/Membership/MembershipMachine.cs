using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Threading;

namespace Barnabas.Broker.Membership;

/// <summary>
/// The state machine by which a broker joins and leaves the cluster (KIP-631). It does no I/O and reads no clock. Depending on <see cref="State"/>, its owner
/// registers the broker or sends a heartbeat, passes in the response and the time, and gets back how long to wait before the next request.
/// </summary>
internal sealed class MembershipMachine(MembershipOptions options)
{
    /// <summary>Brokers that do not follow the metadata are fenced before this many requests.</summary>
    private const int MaxLeavingRequests = 20;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    private bool _isReady;
    private bool _hasJoined;
    private int _attempts;
    private TimeSpan _lastProgress;

    public MembershipState State { get; private set; }

    /// <summary>The epoch of the latest registration; -1 before the first.</summary>
    public long BrokerEpoch { get; private set; } = -1;

    /// <summary>What keeps the broker from making progress. If it has <see cref="MembershipState.Left"/>, this is why it gave up.</summary>
    public string? Problem { get; private set; }

    /// <summary>Whether the broker wants to stay fenced, because it is not ready to serve clients.</summary>
    public bool WantsFence => !_isReady;

    /// <summary>Whether the latest heartbeat has asked for a fence although the broker was ready.</summary>
    public bool IsStuck { get; set; }

    /// <summary>Starts the machine. Times are relative to an arbitrary origin.</summary>
    public void Start(TimeSpan now) => _lastProgress = now;

    /// <summary>The broker is ready to serve clients.</summary>
    public void Unfence(TimeSpan now) => (_isReady, _lastProgress) = (true, now);

    /// <summary>The broker is about to stop.</summary>
    public void Leave(TimeSpan now)
    {
        State = State == MembershipState.Unregistered ? MembershipState.Left : MembershipState.Leaving;
        (Problem, _attempts, _lastProgress) = (null, 0, now);
    }

    public TimeSpan OnRegistration(BrokerRegistrationResponse response, TimeSpan now)
    {
        if (response.ErrorCode != ErrorCode.None)
        {
            return Fail($"The controller refused the registration: {response.ErrorCode}.", now, isFinal: IsFinal(response.ErrorCode));
        }

        (State, BrokerEpoch, Problem, _lastProgress) = (MembershipState.Fenced, response.BrokerEpoch, null, now);
        return _isReady ? TimeSpan.Zero : options.HeartbeatInterval;
    }

    /// <param name="response">The controller's response.</param>
    /// <param name="now">The time.</param>
    /// <param name="isIdRegistered">Whether the broker's metadata has a registration under its id. It registers again only if not, so that it never displaces a successor.</param>
    public TimeSpan OnHeartbeat(BrokerHeartbeatResponse response, TimeSpan now, bool isIdRegistered = false)
    {
        switch (response.ErrorCode)
        {
            case ErrorCode.None:
                return State == MembershipState.Leaving ? WhileLeaving(response, now) : WhileStaying(response, now);
            case ErrorCode.BrokerIdNotRegistered or ErrorCode.StaleBrokerEpoch when State == MembershipState.Leaving:
                // The cluster no longer relies on this broker for anything.
                (State, Problem) = (MembershipState.Left, null);
                return TimeSpan.Zero;
            case ErrorCode.BrokerIdNotRegistered or ErrorCode.StaleBrokerEpoch when !isIdRegistered:
                State = MembershipState.Unregistered;
                return NextBackoff();
            default:
                return Fail($"The controller refused a heartbeat: {response.ErrorCode}.", now);
        }
    }

    /// <summary>No controller has responded.</summary>
    /// <remarks>A broker that is joining or leaving retries only if another controller could take over.</remarks>
    public TimeSpan OnSilence(string reason, TimeSpan now, bool isOnlyController = false) => Fail(reason, now, isFinal: isOnlyController);

    /// <summary>
    /// Errors that an operator has to fix. All others are transient: a controller gets elected, or the session of the broker's previous process expires.
    /// </summary>
    private static bool IsFinal(ErrorCode error) =>
        error is ErrorCode.InconsistentClusterId or ErrorCode.InvalidRegistration or ErrorCode.UnsupportedVersion or ErrorCode.ClusterAuthorizationFailed;

    private TimeSpan WhileStaying(BrokerHeartbeatResponse response, TimeSpan now)
    {
        State = response.IsFenced ? MembershipState.Fenced : MembershipState.Active;
        if (response.IsFenced && _isReady && !IsStuck)
        {
            return Fail("The broker has not read its registration yet, so the controller keeps it fenced.", now);
        }

        _hasJoined |= !response.IsFenced;
        (Problem, _attempts, _lastProgress) = (null, 0, now);
        return options.HeartbeatInterval;
    }

    private TimeSpan WhileLeaving(BrokerHeartbeatResponse response, TimeSpan now)
    {
        (Problem, _lastProgress) = (null, now);
        if (response.ShouldShutDown)
        {
            State = MembershipState.Left;
            return TimeSpan.Zero;
        }

        return _attempts < MaxLeavingRequests ? NextBackoff() : GiveUp("Not every broker knows the new leaders yet.");
    }

    private TimeSpan Fail(string reason, TimeSpan now, bool isFinal = false)
    {
        Problem = reason;
        TimeSpan waited = now - _lastProgress;
        bool isOver = State == MembershipState.Leaving ? isFinal || waited >= options.LeaveLimit : !_hasJoined && (isFinal || waited >= options.JoinLimit);
        return isOver ? GiveUp(reason) : NextBackoff();
    }

    private TimeSpan GiveUp(string reason)
    {
        (State, Problem) = (MembershipState.Left, reason);
        return TimeSpan.Zero;
    }

    /// <summary>The first retry is immediate, because most problems have cleared by then.</summary>
    private TimeSpan NextBackoff()
    {
        _attempts++;
        return _attempts == 1 ? TimeSpan.Zero : ExponentialBackoff.After(_attempts - 1, FirstBackoff, MaxBackoff);
    }
}
