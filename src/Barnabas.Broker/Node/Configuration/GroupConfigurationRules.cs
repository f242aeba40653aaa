using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Protocol.Records;
using static Barnabas.Broker.Configuration.Definitions.SharingConfigs;
using static Barnabas.Broker.Configuration.Definitions.StreamsConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>Rules that involve several group keys.</summary>
internal static class GroupConfigurationRules
{
    /// <summary>Group keys whose default on the broker must lie within their bounds too.</summary>
    private static readonly ConfigKey<int>[] ConsumerKeys =
    [
        GroupConfigs.ConsumerSessionTimeoutMs,
        GroupConfigs.ConsumerHeartbeatIntervalMs,
        GroupConfigs.ConsumerAssignmentIntervalMs,
    ];

    private static readonly ConfigKey<int>[] ShareKeys =
    [
        GroupConfigs.ShareSessionTimeoutMs,
        GroupConfigs.ShareHeartbeatIntervalMs,
        GroupConfigs.ShareAssignmentIntervalMs,
        GroupConfigs.ShareRecordLockDurationMs,
        GroupConfigs.ShareDeliveryCountLimit,
        GroupConfigs.SharePartitionMaxRecordLocks,
    ];

    private static readonly ConfigKey<int>[] StreamsKeys =
    [
        GroupConfigs.StreamsSessionTimeoutMs,
        GroupConfigs.StreamsHeartbeatIntervalMs,
        GroupConfigs.StreamsAssignmentIntervalMs,
    ];

    private static readonly (ConfigKey<int> Key, ConfigKey<int> Max)[] OtherBounds =
    [
        (GroupShareMaxSize, GroupShareMaxShareSessions),
        (GroupStreamsNumStandbyReplicas, GroupStreamsMaxStandbyReplicas),
        (GroupStreamsNumWarmupReplicas, GroupStreamsMaxWarmupReplicas),
        (GroupStreamsMinTaskOffsetIntervalMs, GroupStreamsTaskOffsetIntervalMs),
    ];

    private static readonly string[] Assignors = ["uniform", "range"];

    /// <summary>Returns the short name of an assignor, which may be configured by the name of one of Kafka's own classes.</summary>
    public static string AssignorName(string configured) => configured switch
    {
        "org.apache.kafka.coordinator.group.assignor.UniformAssignor" => "uniform",
        "org.apache.kafka.coordinator.group.assignor.RangeAssignor" => "range",
        _ => configured,
    };

    public static IEnumerable<string> Check(BrokerConfiguration configuration)
    {
        var conflicts = Conflicts(
            configuration,
            ConsumerKeys,
            GroupCoordinatorConfigs.GroupConsumerHeartbeatIntervalMs,
            GroupCoordinatorConfigs.GroupConsumerSessionTimeoutMs);
        foreach (string conflict in conflicts)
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
        var ofShares = Conflicts(
            configuration,
            ShareKeys,
            GroupShareHeartbeatIntervalMs,
            GroupShareSessionTimeoutMs);
        var ofStreams = Conflicts(
            configuration,
            StreamsKeys,
            GroupStreamsHeartbeatIntervalMs,
            GroupStreamsSessionTimeoutMs);
        var others = OtherBounds.Where(bound => configuration.Get(bound.Key) > configuration.Get(bound.Max))
            .Select(static bound => $"{bound.Key} must be less than or equal to {bound.Max}");
        var codec = ShareCoordinatorStateTopicCompressionCodec;
        int id = configuration.Get(codec);
        string[] ofCodec = (int)ShareStateCodec(configuration) == id ? [] : [$"{codec}: {id} is not the id of a codec"];
        return ofShares.Concat(ofStreams).Concat(others).Concat(ofCodec);
    }

    /// <summary>An unknown id means no compression.</summary>
    public static CompressionCodec ShareStateCodec(BrokerConfiguration configuration) =>
        Enum.GetValues<CompressionCodec>().FirstOrDefault(
            codec => (int)codec == configuration.Get(ShareCoordinatorStateTopicCompressionCodec),
            CompressionCodec.None);

    /// <summary>Shortens an interval with which every session would end before the next heartbeat.</summary>
    public static int HeartbeatIntervalWithin(int sessionTimeoutMs, int intervalMs) =>
        intervalMs < sessionTimeoutMs ? intervalMs : Math.Max(sessionTimeoutMs / 3, 1);

    private static IEnumerable<string> Conflicts(
        BrokerConfiguration configuration, ConfigKey<int>[] groupKeys, ConfigKey<int> heartbeat, ConfigKey<int> session)
    {
        foreach (var key in groupKeys)
        {
            string name = key.Definition.BrokerKey!;
            int value = GroupConfiguration.Get(key, values: null, configuration);
            var min = key.Definition.MinKey!;
            var max = key.Definition.MaxKey!;
            if (configuration.Get(max) < configuration.Get(min))
            {
                yield return $"{max} must be greater than or equal to {min}";
            }

            if (value < configuration.Get(min))
            {
                yield return $"{name} must be greater than or equal to {min}";
            }

            if (value > configuration.Get(max))
            {
                yield return $"{name} must be less than or equal to {max}";
            }
        }

        if (configuration.Get(heartbeat) >= configuration.Get(session))
        {
            yield return $"{heartbeat} must be less than {session}";
        }
    }
}
