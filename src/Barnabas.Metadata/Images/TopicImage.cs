using System.Collections.Immutable;
using System.Text;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Images;

/// <summary>A topic and its partitions; a partition's id is its index. Immutable.</summary>
internal sealed record TopicImage(string Name, Guid Id, ImmutableArray<PartitionRegistration> Partitions)
{
    /// <summary>The mark with which a restore has filled the topic, or null. It names the source and the restore point.</summary>
    public string? Origin { get; init; }

    /// <summary>Whether the topic has the mark that <see cref="DefaultFactor"/> describes.</summary>
    public bool HasDefaultFactor { get; init; }

    public static string? OriginIn(TopicRecord record) =>
        record.UnknownTaggedFields?.Find(static field => field.Tag == ExtensionTags.TopicOrigin) is { Tag: ExtensionTags.TopicOrigin } origin
            ? Encoding.UTF8.GetString(origin.Data.Span)
            : null;

    /// <summary>Apache Kafka and earlier releases ignore the origin and the mark.</summary>
    public static TopicRecord RecordOf(string name, Guid id, string? origin, bool hasDefaultFactor = false)
    {
        List<RawTaggedField>? fields = origin is null ? null : [new RawTaggedField(ExtensionTags.TopicOrigin, Encoding.UTF8.GetBytes(origin))];
        return new TopicRecord
        {
            Name = name,
            TopicId = id,
            UnknownTaggedFields = hasDefaultFactor ? [.. fields ?? [], DefaultFactor.Field] : fields,
        };
    }

    /// <summary>The partition, or null if the topic has none with this id.</summary>
    public PartitionRegistration? Partition(int id) => (uint)id < (uint)Partitions.Length ? Partitions[id] : null;
}
