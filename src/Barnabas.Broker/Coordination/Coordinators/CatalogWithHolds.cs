using Barnabas.Broker.Configuration;
using Barnabas.Coordination.Catalog;

namespace Barnabas.Broker.Coordinators;

/// <summary>Tells the coordinators which missing topics are among the broker's <see cref="HeldTopics"/>. Thread-safe.</summary>
internal sealed class CatalogWithHolds(ITopicCatalog topics, CurrentConfiguration current) : ITopicCatalog
{
    public long Offset => topics.Offset;

    public IEnumerable<string> Names => topics.Names;

    public CatalogTopic? Find(string name) => topics.Find(name);

    public CatalogTopic? Find(Guid id) => topics.Find(id);

    bool ITopicCatalog.MayReturn(Guid id) => current.HeldTopics.IsMissing(id);

    Guid ITopicCatalog.HeldIdOf(string name) => current.HeldTopics.MissingIdOf(name);
}
