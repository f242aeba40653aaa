using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Membership;

/// <summary>How often a broker talks to the active controller, and how long it looks for one. Immutable.</summary>
internal sealed record MembershipOptions
{
    /// <summary>broker.heartbeat.interval.ms</summary>
    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>initial.broker.registration.timeout.ms: startup fails if the broker makes no progress for this long.</summary>
    public required TimeSpan JoinLimit { get; init; }

    /// <summary>broker.session.timeout.ms: a broker that is stopping waits at most this long for a controller, because by then it is fenced anyway.</summary>
    public required TimeSpan LeaveLimit { get; init; }

    public static MembershipOptions Of(BrokerConfiguration configuration) => new()
    {
        HeartbeatInterval = TimeSpan.FromMilliseconds(configuration.EffectiveHeartbeatIntervalMs),
        JoinLimit = TimeSpan.FromMilliseconds(configuration.InitialBrokerRegistrationTimeoutMs),
        LeaveLimit = TimeSpan.FromMilliseconds(configuration.BrokerSessionTimeoutMs),
    };
}
