using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>
/// The mark of a topic that got fewer than three replicas by default, and whose replicas nobody has chosen since. Such a topic
/// grows with the cluster. The mark is a tagged field, because other controllers refuse to change a topic that has an unknown
/// setting. Their snapshots drop the field, and the topic then keeps its replicas. Stateless.
/// </summary>
internal static class DefaultFactor
{
    /// <summary>A feature that is never finalized. The nodes that know the mark offer it.</summary>
    public const string Feature = "barnabas.topic.growth";

    private const int Tag = ExtensionTags.DefaultFactor;
    private const int IdBytes = 16;

    /// <summary>The field of a marked topic's record. DescribeConfigs adds it to such a topic's result if the request has it.</summary>
    public static RawTaggedField Field => new(Tag, ReadOnlyMemory<byte>.Empty);

    public static bool IsIn(List<RawTaggedField>? fields) => ExtensionField.Has(Tag, fields);

    /// <summary>Sets or ends the mark of an existing topic. For other software this record does nothing.</summary>
    public static VersionedRecord Note(Guid topicId, bool isMarked)
    {
        byte[] data = [.. topicId.ToByteArray(bigEndian: true), isMarked ? (byte)1 : (byte)0];
        return new VersionedRecord(new NoOpRecord { UnknownTaggedFields = [new RawTaggedField(Tag, data)] }, 0);
    }

    /// <summary>Returns null if the record is no <see cref="Note"/>.</summary>
    public static (Guid TopicId, bool IsMarked)? NoteIn(NoOpRecord record) =>
        record.UnknownTaggedFields?.Find(static field => field.Tag == Tag) is { Tag: Tag, Data: { Length: > IdBytes } data }
            ? (new Guid(data.Span[..IdBytes], bigEndian: true), data.Span[IdBytes] != 0)
            : null;

    /// <summary>
    /// Any reassignment ends the mark, so that a choice also counts if another controller has recorded it. For the balancer's
    /// moves, ours adds a <see cref="Note"/> that restores the mark.
    /// </summary>
    public static bool IsEndedBy(PartitionChangeRecord change, PartitionRegistration before) =>
        change.Replicas is not null && before is { AddingReplicas.IsEmpty: true, RemovingReplicas.IsEmpty: true };

    /// <summary>The replicas that marked topics can have now: one on each running broker that is not cordoned, up to three.</summary>
    public static int AttainableIn(ClusterImage cluster) => cluster.Brokers.Values
        .Where(broker => broker.TakesNewReplicas && cluster.IsActive(broker.Id))
        .Take(DefaultReplicas.MaxFactor)
        .Count();

    /// <summary>Whether a partition has fewer replicas than that. Those that are still being copied do not count.</summary>
    public static bool HasFewer(TopicImage topic, int replicas) =>
        topic.Partitions.Any(partition => EffectiveMinimum.FactorOf(partition) < replicas);

    /// <summary>The marked topics that could have more replicas now.</summary>
    public static IEnumerable<TopicImage> LaggingIn(MetadataImage image) => AttainableIn(image.Cluster) is > 1 and int replicas
        ? image.Topics.ById.Values.Where(topic => topic.HasDefaultFactor && HasFewer(topic, replicas))
        : [];

    /// <summary>Whether topics may grow. Under a controller that does not know the mark, the first move would end it.</summary>
    public static bool IsKnownTo(ClusterImage cluster, IEnumerable<int> voters) =>
        voters.All(id => cluster.Controllers.GetValueOrDefault(id)?.SupportedFeatures.ContainsKey(Feature) != false);
}
