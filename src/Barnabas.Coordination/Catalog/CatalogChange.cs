using System.ComponentModel;

namespace Barnabas.Coordination.Catalog;

/// <summary>
/// A new catalog with its differences from the last one: topics that were created or whose partitions or racks changed, and topics that were deleted.
/// Immutable.
/// </summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CatalogChange(ITopicCatalog Catalog, IReadOnlyCollection<string> Changed, IReadOnlyCollection<CatalogTopic> Deleted);
