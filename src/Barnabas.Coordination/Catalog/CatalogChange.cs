namespace Barnabas.Coordination.Catalog;

/// <summary>
/// A new catalog with its differences from the last one: topics that were created or whose partitions or racks changed, and topics that were deleted.
/// Immutable.
/// </summary>
internal sealed record CatalogChange(ITopicCatalog Catalog, IReadOnlyCollection<string> Changed, IReadOnlyCollection<CatalogTopic> Deleted);
