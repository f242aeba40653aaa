using System.Collections.Immutable;

namespace Barnabas.Coordination.Catalog;

/// <summary>A topic as coordinators know it. Immutable.</summary>
internal sealed record CatalogTopic(string Name, Guid Id, int PartitionCount)
{
    /// <summary>
    /// The racks of each partition's replicas, in ordinal order: one entry for each replica whose broker has a rack (<c>broker.rack</c>), so racks
    /// can repeat. Empty if none of the topic's brokers has one.
    /// </summary>
    public ImmutableArray<ImmutableArray<string>> Racks { get; init; } = [];
}
