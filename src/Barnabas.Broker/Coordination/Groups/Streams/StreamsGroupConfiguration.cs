using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Coordination.Groups.Streams;

namespace Barnabas.Broker.Groups.Streams;

/// <summary>Reads the settings of a Streams group from its own keys and the broker's.</summary>
internal static class StreamsGroupConfiguration
{
    public static StreamsGroupSettings Of(IReadOnlyDictionary<string, string>? own, BrokerConfiguration broker)
    {
        int sessionTimeoutMs = Read(GroupConfigs.StreamsSessionTimeoutMs);
        return new()
        {
            SessionTimeoutMs = sessionTimeoutMs,
            HeartbeatIntervalMs =
                GroupConfigurationRules.HeartbeatIntervalWithin(sessionTimeoutMs, Read(
                    GroupConfigs.StreamsHeartbeatIntervalMs)),
            AssignmentIntervalMs = Read(GroupConfigs.StreamsAssignmentIntervalMs),
            InitialRebalanceDelayMs = Read(GroupConfigs.StreamsInitialRebalanceDelayMs),
            StandbyReplicas =
                Math.Min(Read(GroupConfigs.StreamsNumStandbyReplicas), broker.Get(
                    StreamsConfigs.GroupStreamsMaxStandbyReplicas)),
            TaskOffsetIntervalMs = Read(GroupConfigs.StreamsTaskOffsetIntervalMs),
            AcceptableRecoveryLag = Read(GroupConfigs.StreamsAcceptableRecoveryLag),
            RackAwareTags = Read(GroupConfigs.StreamsRackAwareAssignmentTags),
            MaxSize = broker.Get(StreamsConfigs.GroupStreamsMaxSize),
        };

        T Read<T>(ConfigKey<T> key) => GroupConfiguration.Get(key, own, broker);
    }
}
