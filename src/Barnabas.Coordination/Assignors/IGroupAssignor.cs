using Barnabas.Coordination.Catalog;

namespace Barnabas.Coordination.Assignors;

/// <summary>
/// Divides the partitions of the subscribed topics among the members of a group (KIP-848, server side). Pure and thread-safe: equal input gives an
/// equal assignment.
/// </summary>
internal interface IGroupAssignor
{
    /// <summary>The name by which members ask for this assignor (<c>group.remote.assignor</c>).</summary>
    string Name { get; }

    /// <summary>Assigns the partitions. A topic that the catalog does not know counts as having none.</summary>
    GroupAssignment Assign(GroupSpec spec, ITopicCatalog topics);
}
