using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Configuration;

/// <summary>Rules that involve several group keys.</summary>
internal static class GroupConfigurationRules
{
    private const string ShareCodec = "share.coordinator.state.topic.compression.codec";

    /// <summary>The keys <c>group.TYPE.KEY</c> that have a <c>min</c> and a <c>max</c> for every type of group.</summary>
    private static readonly string[] BoundedKeys = ["session.timeout.ms", "heartbeat.interval.ms", "assignment.interval.ms"];

    private static readonly string[] BoundedShareKeys = [.. BoundedKeys, "record.lock.duration.ms", "delivery.count.limit", "partition.max.record.locks"];

    private static readonly (string Key, string Most)[] OtherBounds =
    [
        ("group.share.max.size", "group.share.max.share.sessions"),
        ("group.streams.num.standby.replicas", "group.streams.max.standby.replicas"),
        ("group.streams.num.warmup.replicas", "group.streams.max.warmup.replicas"),
        ("group.streams.min.task.offset.interval.ms", "group.streams.task.offset.interval.ms"),
    ];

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
        foreach (string conflict in Conflicts("consumer", BoundedKeys, name => (int)layers[name]!))
        {
            yield return conflict;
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

        if (!Enum.IsDefined((CompressionCodec)Math.Clamp(configuration.OffsetsTopicCompressionCodec, byte.MinValue, byte.MaxValue)))
        {
            yield return $"offsets.topic.compression.codec: {configuration.OffsetsTopicCompressionCodec} is not the id of a codec";
        }
    }

    /// <summary>What Apache Kafka refuses among the keys of share and Streams groups. Earlier releases started with such values, so they only warn.</summary>
    public static IEnumerable<string> Warnings(BrokerConfiguration configuration)
    {
        return Conflicts("share", BoundedShareKeys, Int)
            .Concat(Conflicts("streams", BoundedKeys, Int))
            .Concat(OtherBounds.Where(bound => Int(bound.Key) > Int(bound.Most))
                .Select(static bound => $"{bound.Key} must be less than or equal to {bound.Most}"))
            .Concat((int)ShareStateCodec(configuration) == Int(ShareCodec) ? [] : [$"{ShareCodec}: {Int(ShareCodec)} is not the id of a codec"]);

        int Int(string name) => (int)configuration.Value(name)!;
    }

    /// <summary>An unknown id means no compression.</summary>
    public static CompressionCodec ShareStateCodec(BrokerConfiguration configuration) =>
        Enum.GetValues<CompressionCodec>().FirstOrDefault(codec => (int)codec == (int)configuration.Value(ShareCodec)!, CompressionCodec.None);

    /// <summary>Shortens an interval with which every session would end before the next heartbeat.</summary>
    public static int HeartbeatIntervalWithin(int sessionTimeoutMs, int intervalMs) =>
        intervalMs < sessionTimeoutMs ? intervalMs : Math.Max(sessionTimeoutMs / 3, 1);

    private static IEnumerable<string> Conflicts(string type, string[] boundedKeys, Func<string, int> valueOf)
    {
        foreach (string key in boundedKeys)
        {
            string name = $"group.{type}.{key}";
            string least = $"group.{type}.min.{key}";
            string most = $"group.{type}.max.{key}";
            if (valueOf(most) < valueOf(least))
            {
                yield return $"{most} must be greater than or equal to {least}";
            }

            if (valueOf(name) < valueOf(least))
            {
                yield return $"{name} must be greater than or equal to {least}";
            }

            if (valueOf(name) > valueOf(most))
            {
                yield return $"{name} must be less than or equal to {most}";
            }
        }

        if (valueOf($"group.{type}.heartbeat.interval.ms") >= valueOf($"group.{type}.session.timeout.ms"))
        {
            yield return $"group.{type}.heartbeat.interval.ms must be less than group.{type}.session.timeout.ms";
        }
    }
}
