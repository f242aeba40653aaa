using System.Globalization;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Layout;

/// <summary>
/// The keys that Aiven's plug-in gives to objects: <c>{topic}-{topic id}/{partition}/{start offset}-{segment id}.{suffix}</c>.
/// They are relative to an opened store, which adds the configured prefix. Stateless.
/// </summary>
internal static class ObjectKeys
{
    private const int OffsetDigits = 20;
    private const int NameLength = OffsetDigits + 1 + KafkaUuid.TextLength;
    private const int MaxTopicLength = 249;

    /// <summary>In the order of <see cref="ObjectSuffix"/>.</summary>
    private static readonly string[] Suffixes = [".log", ".indexes", ".rsm-manifest"];

    /// <summary>The standard key. <see cref="RemoteSegments.KeyOf"/> also knows the keys that a plug-in has recorded.</summary>
    public static string Of(RemoteSegment segment, ObjectSuffix suffix) => StemOf(segment) + TextOf(suffix);

    public static string Of(SegmentKey key) => StemOf(key.Partition, key.StartOffset, key.SegmentId) + TextOf(key.Suffix);

    /// <summary>The standard key without its suffix.</summary>
    public static string StemOf(RemoteSegment segment) => StemOf(segment.Partition, segment.StartOffset, segment.Id);

    /// <summary>The suffix with its dot.</summary>
    public static string TextOf(ObjectSuffix suffix) => Suffixes[(int)suffix];

    public static string PrefixOf(string topic, Guid topicId) => $"{topic}-{KafkaUuid.ToText(topicId)}/";

    public static string PrefixOf(RemotePartition partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(partition.Topic, partition.TopicId)}{partition.Partition}/");

    /// <summary>Accepts only keys that <see cref="Of(SegmentKey)"/> returns, so a sweep never touches anything else.</summary>
    public static bool TryParse(string key, out SegmentKey parsed)
    {
        parsed = default;
        if (key.Split('/') is not [{ Length: > KafkaUuid.TextLength + 1 } folder, string number, { Length: > NameLength } name])
        {
            return false;
        }

        string topic = folder[..^(KafkaUuid.TextLength + 1)];
        int suffix = Array.IndexOf(Suffixes, name[NameLength..]);
        if (suffix < 0
            || !IsTopicName(topic)
            || !KafkaUuid.TryParse(folder.AsSpan(topic.Length + 1), out Guid topicId)
            || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            || !long.TryParse(name.AsSpan(0, OffsetDigits), NumberStyles.None, CultureInfo.InvariantCulture, out long start)
            || !KafkaUuid.TryParse(name.AsSpan(OffsetDigits + 1, KafkaUuid.TextLength), out Guid segmentId))
        {
            return false;
        }

        parsed = new SegmentKey(new RemotePartition(topic, topicId, partition), start, segmentId, (ObjectSuffix)suffix);
        return Of(parsed) == key;
    }

    private static string StemOf(RemotePartition partition, long startOffset, Guid id) =>
        string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(partition)}{startOffset:D20}-{KafkaUuid.ToText(id)}");

    private static bool IsTopicName(string name) =>
        name is { Length: <= MaxTopicLength } and not ("." or "..")
        && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-');
}
