using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Backups;

/// <summary>A query or a reply as a tagged field of DescribeCluster, which Apache Kafka ignores.</summary>
internal static class RoundField
{
    private const int Tag = ExtensionTags.BackupRound;

    public static List<RawTaggedField> Of<T>(T message, JsonTypeInfo<T> type) =>
        [new RawTaggedField(Tag, JsonSerializer.SerializeToUtf8Bytes(message, type))];

    /// <summary>Returns a copy of the field's bytes, or null if there is no such field.</summary>
    public static byte[]? In(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == Tag) is { Tag: Tag } found ? found.Data.ToArray() : null;
}
