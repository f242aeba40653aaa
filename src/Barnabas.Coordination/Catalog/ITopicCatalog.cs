using System.ComponentModel;

namespace Barnabas.Coordination.Catalog;

/// <summary>The cluster's topics as of one metadata image. Immutable: each new image brings a new catalog.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public interface ITopicCatalog
{
    /// <summary>The offset in the metadata log up to which this catalog is current, or -1 if nothing is known yet.</summary>
    long Offset { get; }

    IEnumerable<string> Names { get; }

    CatalogTopic? Find(string name);

    CatalogTopic? Find(Guid id);

    /// <summary>
    /// Whether a missing topic may have been lost in a rollback of the metadata, so that its offsets must stay. The answer
    /// changes without a new catalog when the operator confirms the deletion.
    /// </summary>
    internal bool MayReturn(Guid id) => false;

    /// <summary>Returns the id of a topic of this name that <see cref="MayReturn"/>, or an empty id.</summary>
    internal Guid HeldIdOf(string name) => Guid.Empty;
}
