using Barnabas.Coordination.Catalog;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.ShareState;

/// <summary>The topics of a metadata image without their racks. It is only a view, so it costs nothing to keep current. Immutable.</summary>
internal sealed class ImageTopicCatalog(long offset, TopicsImage topics) : ITopicCatalog
{
    public long Offset => offset;

    public IEnumerable<string> Names => topics.ByName.Keys;

    public static CatalogTopic Of(TopicImage topic) => new(topic.Name, topic.Id, topic.Partitions.Length);

    public CatalogTopic? Find(string name) => topics.Find(name) is { } topic ? Of(topic) : null;

    public CatalogTopic? Find(Guid id) => topics.Find(id) is { } topic ? Of(topic) : null;
}
