using System.Collections.Immutable;

namespace Barnabas.Metadata.Images;

/// <summary>The registered brokers and controllers by node id. Immutable.</summary>
internal sealed record ClusterImage(
    ImmutableSortedDictionary<int, BrokerRegistration> Brokers,
    ImmutableSortedDictionary<int, ControllerRegistration> Controllers)
{
    public static ClusterImage Empty { get; } = new(
        ImmutableSortedDictionary<int, BrokerRegistration>.Empty,
        ImmutableSortedDictionary<int, ControllerRegistration>.Empty);

    /// <summary>In ZooKeeper mode the broker that is the controller, or -1 if none is; otherwise null.</summary>
    internal int? ControllingBroker { get; init; }

    public BrokerRegistration? Broker(int id) => Brokers.TryGetValue(id, out BrokerRegistration? broker) ? broker : null;

    /// <summary>Whether the broker may lead partitions: it is registered, unfenced and not shutting down.</summary>
    public bool IsActive(int brokerId) => Brokers.TryGetValue(brokerId, out var broker) && broker is { Fenced: false, InControlledShutdown: false };
}
