using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Configuration;

/// <summary>Rules that involve several group keys.</summary>
internal static class GroupConfigurationRules
{
    private static readonly string[] GroupTypes = ["consumer", "share", "streams"];

    /// <summary>The keys <c>group.TYPE.KEY</c> that have both a <c>min</c> and a <c>max</c>.</summary>
    private static readonly (string Type, string Key)[] BoundedKeys =
    [
        .. GroupTypes.SelectMany(static type => new[] { (type, "session.timeout.ms"), (type, "heartbeat.interval.ms"), (type, "assignment.interval.ms") }),
        ("share", "record.lock.duration.ms"),
        ("share", "delivery.count.limit"),
        ("share", "partition.max.record.locks"),
    ];

    private static readonly (string Key, string Most)[] OtherBounds =
    [
        ("group.share.max.size", "group.share.max.share.sessions"),
        ("group.streams.num.standby.replicas", "group.streams.max.standby.replicas"),
        ("group.streams.num.warmup.replicas", "group.streams.max.warmup.replicas"),
        ("group.streams.min.task.offset.interval.ms", "group.streams.task.offset.interval.ms"),
    ];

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
        foreach (var (type, key) in BoundedKeys)
        {
            string name = $"group.{type}.{key}";
            string least = $"group.{type}.min.{key}";
            string most = $"group.{type}.max.{key}";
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

        foreach (var (key, most) in OtherBounds.Where(bound => (int)layers[bound.Key]! > (int)layers[bound.Most]!))
        {
            yield return $"{key} must be less than or equal to {most}";
        }

        foreach (string type in GroupTypes)
        {
            if ((int)layers[$"group.{type}.heartbeat.interval.ms"]! >= (int)layers[$"group.{type}.session.timeout.ms"]!)
            {
                yield return $"group.{type}.heartbeat.interval.ms must be less than group.{type}.session.timeout.ms";
            }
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
