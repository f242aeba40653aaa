using System.Collections.Frozen;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Groups.Streams;
using Barnabas.Broker.Publishing;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Configuration;

namespace Barnabas.Broker.Groups;

/// <summary>
/// The current configuration of groups: the broker's keys, some of which a group may override. Written by the metadata loop, after
/// <see cref="CurrentConfiguration"/>; read by any thread.
/// </summary>
internal sealed class BrokerGroupConfiguration : IGroupConfiguration, IMetadataPublisher
{
    private const long MaxOffsetsRetentionMs = 365 * TimeSpan.MillisecondsPerDay;

    private readonly CurrentConfiguration _current;
    private volatile Values _values;
    private volatile ConfigurationsImage? _configurations;

    public BrokerGroupConfiguration(CurrentConfiguration current)
    {
        _current = current;
        _values = new(Settings(current.Value), Defaults(current.Value), FrozenDictionary<string, ConsumerGroupSettings>.Empty);
    }

    public GroupSettings Broker => _values.Broker;

    public ConsumerGroupSettings Consumer(string groupId) => _values.ByGroup.GetValueOrDefault(groupId, _values.Default);

    /// <summary>
    /// Unless the operator has chosen a time, an offset outlasts the records that its topic had when the group stopped. A record
    /// waits up to <c>segment.ms</c> for the last record of its segment, and then for <c>retention.ms</c>.
    /// </summary>
    public long OffsetsRetentionMs(string topic)
    {
        var broker = _current.Value;
        if (broker.IsSet(GroupCoordinatorConfigs.OffsetsRetentionMinutes) || _configurations is not { } configurations)
        {
            return Broker.OffsetsRetentionMs;
        }

        LogConfig log = broker.ForTopic(configurations.OfTopic(topic)).Log;
        return log is { Expires: true, RetentionMs: >= 0 }
            ? (long)Math.Clamp((double)log.RetentionMs + log.EffectiveSegmentMs, Broker.OffsetsRetentionMs, MaxOffsetsRetentionMs)
            : MaxOffsetsRetentionMs;
    }

    /// <summary>Read for each heartbeat, so that brokers without Streams groups spend nothing on their settings.</summary>
    StreamsGroupSettings IGroupConfiguration.Streams(string groupId) => StreamsGroupConfiguration.Of(
        _configurations?.Resources.GetValueOrDefault(new(ConfigResourceType.Group, groupId)), _current.Value);

    public void OnMetadataChange(MetadataChange change)
    {
        _configurations = change.Image.Configurations;
        if (change.Delta.Configurations?.ChangedResources.Any(static resource => resource.Type is ConfigResourceType.Broker or ConfigResourceType.Group) != true)
        {
            return;
        }

        var broker = _current.Value;
        var defaults = Defaults(broker);
        _values = new(
            Settings(broker),
            defaults,
            change.Image.Configurations.Resources
                .Where(static resource => resource.Key.Type == ConfigResourceType.Group)
                .ToFrozenDictionary(static resource => resource.Key.Name, resource => OfGroup(
                    resource.Value, broker), StringComparer.Ordinal));
    }

    private static GroupSettings Settings(BrokerConfiguration broker) => new()
    {
        InitialRebalanceDelayMs = broker.GroupInitialRebalanceDelayMs,
        MinSessionTimeoutMs = broker.GroupMinSessionTimeoutMs,
        MaxSessionTimeoutMs = broker.GroupMaxSessionTimeoutMs,
        MaxSize = broker.GroupMaxSize,
        ConsumerMaxSize = broker.GroupConsumerMaxSize,
        ConsumerAssignors = broker.GroupConsumerAssignors,
        MigrationPolicy = Enum.Parse<ConsumerMigrationPolicy>(broker.GroupConsumerMigrationPolicy, ignoreCase: true),
        RegexRefreshIntervalMs = broker.GroupConsumerRegexRefreshIntervalMs,
        OffersClassic = broker.GroupCoordinatorRebalanceProtocols.Contains("classic"),
        OffersConsumer = broker.GroupCoordinatorRebalanceProtocols.Contains("consumer"),
        OffsetMetadataMaxBytes = broker.OffsetMetadataMaxBytes,
        OffsetsRetentionMs = broker.OffsetsRetentionMinutes * 60_000L,
        OffsetsRetentionCheckIntervalMs = broker.OffsetsRetentionCheckIntervalMs,
    };

    private static ConsumerGroupSettings Defaults(BrokerConfiguration broker) => new()
    {
        SessionTimeoutMs = broker.GroupConsumerSessionTimeoutMs,
        HeartbeatIntervalMs = broker.GroupConsumerHeartbeatIntervalMs,
        AssignmentIntervalMs = broker.GroupConsumerAssignmentIntervalMs,
    };

    private static ConsumerGroupSettings OfGroup(IReadOnlyDictionary<string, string> own, BrokerConfiguration broker) =>
        new()
        {
            SessionTimeoutMs = GroupConfiguration.Get(GroupConfigs.ConsumerSessionTimeoutMs, own, broker),
            HeartbeatIntervalMs = GroupConfiguration.Get(GroupConfigs.ConsumerHeartbeatIntervalMs, own, broker),
            AssignmentIntervalMs = GroupConfiguration.Get(GroupConfigs.ConsumerAssignmentIntervalMs, own, broker),
        };

    private sealed record Values(GroupSettings Broker, ConsumerGroupSettings Default, FrozenDictionary<string, ConsumerGroupSettings> ByGroup);
}
