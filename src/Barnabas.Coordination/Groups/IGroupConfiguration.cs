using Barnabas.Coordination.Groups.Streams;

namespace Barnabas.Coordination.Groups;

/// <summary>The current configuration. Thread-safe.</summary>
internal interface IGroupConfiguration
{
    GroupSettings Broker { get; }

    ConsumerGroupSettings Consumer(string groupId);

    internal StreamsGroupSettings Streams(string groupId) => StreamsGroupSettings.Default;
}
