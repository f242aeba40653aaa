using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// One kind of periodic election. A round takes several decisions, each of which continues where the last one has stopped.
/// Owned by the controller's loop.
/// </summary>
/// <param name="intervalMs">The time between rounds.</param>
/// <param name="find">Returns the partitions for a round.</param>
/// <param name="elect">Returns the election for a partition, or null if none is needed or possible.</param>
internal sealed class ElectionRound(
    long intervalMs,
    Func<MetadataImage, IEnumerable<(TopicImage Topic, int Index)>> find,
    Func<MetadataImage, TopicImage, int, VersionedRecord?> elect)
{
    /// <summary>The maximum number of elections in one decision.</summary>
    private const int MaxElections = 1000;

    private Queue<(Guid TopicId, int Index)>? _left;

    public long DueMs { get; private set; }

    public void Restart(long nowMs)
    {
        _left = null;
        DueMs = nowMs + intervalMs;
    }

    /// <summary>Returns the next elections. The round stays due until all its partitions have had their turn.</summary>
    public List<VersionedRecord> Continue(MetadataImage image, long nowMs)
    {
        _left ??= new Queue<(Guid TopicId, int Index)>(find(image).Select(static one => (one.Topic.Id, one.Index)));
        List<VersionedRecord> records = [];
        while (records.Count < MaxElections && _left.TryDequeue(out var next))
        {
            if (image.Topics.Find(next.TopicId) is { } topic && topic.Partition(next.Index) is not null
                && elect(image, topic, next.Index) is { } record)
            {
                records.Add(record);
            }
        }

        if (records.Count < MaxElections)
        {
            Restart(nowMs);
        }

        return records;
    }
}
