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

    public static string? OriginIn(TopicRecord record) =>
        record.UnknownTaggedFields?.Find(static field => field.Tag == ExtensionTags.TopicOrigin) is { Tag: ExtensionTags.TopicOrigin } origin
            ? Encoding.UTF8.GetString(origin.Data.Span)
            : null;

    /// <summary>Apache Kafka and earlier releases ignore the origin.</summary>
    public static TopicRecord RecordOf(string name, Guid id, string? origin) => new()
    {
        Name = name,
        TopicId = id,
        UnknownTaggedFields = origin is null ? null : [new RawTaggedField(ExtensionTags.TopicOrigin, Encoding.UTF8.GetBytes(origin))],
    };

    /// <summary>The partition, or null if the topic has none with this id.</summary>
    public PartitionRegistration? Partition(int id) => (uint)id < (uint)Partitions.Length ? Partitions[id] : null;
}
