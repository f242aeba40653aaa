using Barnabas.Broker.Configuration;
using Barnabas.Coordination.Groups.Streams;

namespace Barnabas.Broker.Groups.Streams;

/// <summary>Reads the settings of a Streams group from its own keys and the broker's.</summary>
internal static class StreamsGroupConfiguration
{
    public static StreamsGroupSettings Of(IReadOnlyDictionary<string, string>? own, BrokerConfiguration broker)
    {
        int sessionTimeoutMs = Read<int>("streams.session.timeout.ms");
        return new()
        {
            SessionTimeoutMs = sessionTimeoutMs,
            HeartbeatIntervalMs = GroupConfigurationRules.HeartbeatIntervalWithin(sessionTimeoutMs, Read<int>("streams.heartbeat.interval.ms")),
            AssignmentIntervalMs = Read<int>("streams.assignment.interval.ms"),
            InitialRebalanceDelayMs = Read<int>("streams.initial.rebalance.delay.ms"),
            StandbyReplicas = Math.Min(Read<int>("streams.num.standby.replicas"), (int)broker.Value("group.streams.max.standby.replicas")!),
            TaskOffsetIntervalMs = Read<int>("streams.task.offset.interval.ms"),
            AcceptableRecoveryLag = Read<long>("streams.acceptable.recovery.lag"),
            RackAwareTags = Read<IReadOnlyList<string>>("streams.rack.aware.assignment.tags"),
            MaxSize = (int)broker.Value("group.streams.max.size")!,
        };

        // Values are checked before they enter the metadata, so one that does not parse counts as not set.
        T Read<T>(string name) =>
            own?.GetValueOrDefault(name) is { } text
            && ConfigTable.Group.TryFind(name, out var definition)
            && ConfigValue.TryParse(definition, text, out object? value, out _)
                ? (T)value!
                : (T)broker.Value($"group.{name}")!;
    }
}
