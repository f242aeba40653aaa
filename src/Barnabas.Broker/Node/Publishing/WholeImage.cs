using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Publishing;

/// <summary>Turns an image into a change, for subscribers that start from it or have missed changes. Stateless.</summary>
internal static class WholeImage
{
    public static MetadataChange AsChange(MetadataImage image)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        foreach (var record in ImageWriter.Write(image with { Topics = TopicsImage.Empty }))
        {
            delta.Replay(record.Message);
        }

        foreach (TopicImage topic in ImageDifference.TouchedTopics(TopicsImage.Empty, image.Topics))
        {
            delta.Create(topic);
        }

        return new(delta, image);
    }

    /// <summary>Returns a change that lists some partitions with their current state.</summary>
    public static MetadataChange Repeat(MetadataImage image, IReadOnlyCollection<(Guid TopicId, int Partition)> partitions)
    {
        var delta = new MetadataDelta(image);
        foreach ((Guid topic, int index) in partitions)
        {
            if (image.Topics.Partition(topic, index) is { } partition)
            {
                delta.Replay(partition.ToRecord(topic, index, image.Features.MetadataVersion));
            }
        }

        return new(delta, image);
    }
}
