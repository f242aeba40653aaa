using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Publishing;

/// <summary>Turns an image into a change, for subscribers that begin with it or have missed a part. Stateless.</summary>
internal static class WholeImage
{
    public static MetadataChange AsChange(MetadataImage image)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        foreach (var record in ImageWriter.Write(image))
        {
            delta.Replay(record.Message);
        }

        return new(delta, image);
    }

    /// <summary>A change that names some partitions as they are.</summary>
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
