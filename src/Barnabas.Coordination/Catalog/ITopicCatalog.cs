namespace Barnabas.Coordination.Catalog;

/// <summary>The cluster's topics as of one metadata image. Immutable: each new image brings a new catalog.</summary>
internal interface ITopicCatalog
{
    /// <summary>The offset in the metadata log up to which this catalog is current, or -1 if nothing is known yet.</summary>
    long Offset { get; }

    IEnumerable<string> Names { get; }

    CatalogTopic? Find(string name);

    CatalogTopic? Find(Guid id);
}
