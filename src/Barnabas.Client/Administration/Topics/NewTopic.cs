using System.Collections.Immutable;
using Barnabas.Protocol.Copying;

namespace Barnabas.Client.Administration.Topics;

/// <summary>A topic to create. Immutable.</summary>
/// <param name="Name">The topic's name, of letters, digits, '.', '_' and '-'.</param>
/// <param name="Partitions">The number of partitions, or null for the broker's <c>num.partitions</c>.</param>
/// <param name="ReplicationFactor">The replication factor, or null for the broker's <c>default.replication.factor</c>.</param>
public sealed record NewTopic(string Name, int? Partitions = null, short? ReplicationFactor = null)
{
    /// <summary>The brokers of each partition, preferred leader first. Use this instead of the two numbers.</summary>
    public ImmutableArray<ImmutableArray<int>> Assignments { get; init; } = [];

    /// <summary>Configuration values that differ from the broker's defaults, by their Kafka names.</summary>
    public ImmutableDictionary<string, string> Configs { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>For a service's retry, redrive or dead-letter topic.</summary>
    internal FailureSource? Source { get; init; }
}
