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

    private static readonly ConfigKey<int>[] Codecs =
        [GroupCoordinatorConfigs.OffsetsTopicCompressionCodec, ShareCoordinatorStateTopicCompressionCodec];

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
        string[] conflicts =
        [
            .. Conflicts(
                configuration,
                ConsumerKeys,
                GroupCoordinatorConfigs.GroupConsumerHeartbeatIntervalMs,
                GroupCoordinatorConfigs.GroupConsumerSessionTimeoutMs),
            .. Conflicts(configuration, ShareKeys, GroupShareHeartbeatIntervalMs, GroupShareSessionTimeoutMs),
            .. Conflicts(configuration, StreamsKeys, GroupStreamsHeartbeatIntervalMs, GroupStreamsSessionTimeoutMs),
            .. from bound in OtherBounds
               where configuration.Get(bound.Key) > configuration.Get(bound.Max)
               select $"{bound.Key} must be less than or equal to {bound.Max}",
        ];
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

        foreach (var key in Codecs)
        {
            int id = configuration.Get(key);
            if (!Enum.GetValues<CompressionCodec>().Any(codec => (int)codec == id))
            {
                yield return $"{key}: {id} is not the id of a codec";
            }
        }
    }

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
