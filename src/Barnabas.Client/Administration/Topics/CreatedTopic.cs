using System.Collections.Immutable;
using Barnabas.Client.Administration.Configs;

namespace Barnabas.Client.Administration.Topics;

/// <summary>A topic that was created. Immutable.</summary>
/// <param name="Id">The topic's id. Empty if the broker does not provide it, or if the call only validated the topic.</param>
/// <param name="Partitions">The number of partitions, or null if the broker does not provide it.</param>
/// <param name="ReplicationFactor">The replication factor, or null if the broker does not provide it.</param>
/// <param name="Configs">The topic's configuration, or null if the broker does not provide it or the client may not see it.</param>
public sealed record CreatedTopic(Guid Id, int? Partitions, short? ReplicationFactor, ImmutableArray<ConfigEntry>? Configs)
{
    /// <summary>Whether the controller has given the topic the settings of its <see cref="NewTopic.Source"/>.</summary>
    internal bool FollowsSource { get; init; }
}
