using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Configuration;

/// <summary>Rules that involve several group keys.</summary>
internal static class GroupConfigurationRules
{
    private static readonly string[] BoundedKeys = ["session.timeout.ms", "heartbeat.interval.ms", "assignment.interval.ms"];

    private static readonly string[] CodecKeys = ["offsets.topic.compression.codec", "share.coordinator.state.topic.compression.codec"];

    private static readonly string[] Assignors = ["uniform", "range"];

    /// <summary>Returns the short name of an assignor, which may be configured by the name of one of Kafka's own classes.</summary>
    public static string AssignorName(string configured) => configured switch
    {
        "org.apache.kafka.coordinator.group.assignor.UniformAssignor" => "uniform",
        "org.apache.kafka.coordinator.group.assignor.RangeAssignor" => "range",
        _ => configured,
    };

    public static IEnumerable<string> Check(BrokerConfiguration configuration, ConfigLayers layers)
    {
        foreach (string key in BoundedKeys)
        {
            string name = $"group.consumer.{key}";
            string least = $"group.consumer.min.{key}";
            string most = $"group.consumer.max.{key}";
            if ((int)layers[most]! < (int)layers[least]!)
            {
                yield return $"{most} must be greater than or equal to {least}";
            }

            if ((int)layers[name]! < (int)layers[least]!)
            {
                yield return $"{name} must be greater than or equal to {least}";
            }

            if ((int)layers[name]! > (int)layers[most]!)
            {
                yield return $"{name} must be less than or equal to {most}";
            }
        }

        if (configuration.GroupConsumerHeartbeatIntervalMs >= configuration.GroupConsumerSessionTimeoutMs)
        {
            yield return "group.consumer.heartbeat.interval.ms must be less than group.consumer.session.timeout.ms";
        }

        if (configuration.GroupMaxSessionTimeoutMs < configuration.GroupMinSessionTimeoutMs)
        {
            yield return "group.max.session.timeout.ms must be greater than or equal to group.min.session.timeout.ms";
        }

        foreach (string assignor in configuration.GroupConsumerAssignors.Except(Assignors))
        {
            yield return $"group.consumer.assignors: there is no assignor {assignor}; there are {string.Join(", ", Assignors)}";
        }

        if (!configuration.GroupCoordinatorRebalanceProtocols.Contains("classic"))
        {
            yield return "Disabling the 'classic' protocol is not supported.";
        }

        foreach (string key in CodecKeys.Where(key => !Enum.IsDefined((CompressionCodec)Math.Clamp((int)layers[key]!, byte.MinValue, byte.MaxValue))))
        {
            yield return $"{key}: {layers[key]} is not the id of a codec";
        }
    }
}
