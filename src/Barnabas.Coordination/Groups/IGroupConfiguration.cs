using Barnabas.Coordination.Groups.Streams;

namespace Barnabas.Coordination.Groups;

/// <summary>The current configuration. Thread-safe.</summary>
internal interface IGroupConfiguration
{
    GroupSettings Broker { get; }

    ConsumerGroupSettings Consumer(string groupId);

    /// <summary>How long a group that has stopped reading a topic keeps its offsets there.</summary>
    long OffsetsRetentionMs(string topic) => Broker.OffsetsRetentionMs;

    internal StreamsGroupSettings Streams(string groupId) => StreamsGroupSettings.Default;
}
