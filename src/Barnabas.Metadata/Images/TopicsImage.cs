using System.Collections.Immutable;

namespace Barnabas.Metadata.Images;

/// <summary>
/// All topics by name and by id. Names that contain '.' or '_' are also kept by metric name, in which both become '_', because Kafka refuses two
/// topics with the same metric name. Immutable.
/// </summary>
internal sealed record TopicsImage(
    ImmutableDictionary<string, TopicImage> ByName,
    ImmutableDictionary<Guid, TopicImage> ById,
    ImmutableDictionary<string, ImmutableSortedSet<string>> ByMetricName)
{
    public static TopicsImage Empty { get; } = new(
        ImmutableDictionary.Create<string, TopicImage>(StringComparer.Ordinal),
        ImmutableDictionary<Guid, TopicImage>.Empty,
        ImmutableDictionary.Create<string, ImmutableSortedSet<string>>(StringComparer.Ordinal));

    public TopicImage? Find(string name) => ByName.TryGetValue(name, out TopicImage? topic) ? topic : null;

    public TopicImage? Find(Guid id) => ById.TryGetValue(id, out TopicImage? topic) ? topic : null;

    public PartitionRegistration? Partition(string topic, int partition) => Find(topic)?.Partition(partition);

    public PartitionRegistration? Partition(Guid topic, int partition) => Find(topic)?.Partition(partition);
}
