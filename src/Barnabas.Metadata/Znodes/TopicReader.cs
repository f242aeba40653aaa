using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Znodes;

/// <summary>
/// Reads the znodes of a topic together: replicas, states, settings and the deletion marker. If one of them is malformed or has been deleted on its own, its
/// last content is kept, because defaults could delete records or count every replica as in sync. Owned by its <see cref="ZnodeReader"/>.
/// </summary>
internal sealed class TopicReader(KnownZnodes znodes, ZnodeErrors errors, bool deletesTopics)
{
    private static readonly ImmutableSortedDictionary<string, TopicImage> None = ImmutableSortedDictionary.Create<string, TopicImage>(StringComparer.Ordinal);

    /// <summary>The topics that clients no longer see, but whose replicas have yet to be deleted.</summary>
    public ImmutableSortedDictionary<string, TopicImage> Deleting { get; private set; } = None;

    /// <summary>The topics that an old tool has written without an id, with the one they had before. Clients see a new one when the controller has given it an id.</summary>
    public ImmutableSortedDictionary<string, TopicImage> WithoutId { get; private set; } = None;

    /// <summary>
    /// The topics whose id has no copy in <see cref="KafkaPaths.Partitions"/> yet. An old tool may erase the original while no broker runs, and with a new id
    /// the brokers would take the topic's logs for those of another.
    /// </summary>
    public ImmutableSortedDictionary<string, TopicImage> WithoutIdCopy { get; private set; } = None;

    /// <summary><c>delete.topic.enable</c></summary>
    public bool DeletesTopics => deletesTopics;

    /// <summary>The topic that a znode belongs to; null if none.</summary>
    public static string? TopicOf(string path) => KafkaPaths.Split(path) is (["brokers" or "config", "topics", _, ..] or ["admin", "delete_topics", _]) and var steps ? steps[2] : null;

    public static ZnodeChange CopyId(TopicImage topic) => new(KafkaPaths.Partitions(topic.Name), Encoding.UTF8.GetBytes(KafkaUuid.ToText(topic.Id)));

    /// <summary>Returns the records that bring a topic of an image up to date with those of its znodes that have changed.</summary>
    public List<IMetadataRecord> Read(MetadataImage image, string name, IEnumerable<string> changed)
    {
        TopicImage? old = image.Topics.Find(name);
        int[] indexes = [.. changed.Select(PartitionOf).Distinct()];
        if (old is not null && Array.TrueForAll(indexes, index => old.Partition(index) is not null))
        {
            return [.. indexes.Select(index => ReadPartition(old, old, index)!)];
        }

        TopicImage? topic = ReadVisible(image, name, old);
        List<IMetadataRecord> records = old is null || old.Id == topic?.Id ? [] : [new RemoveTopicRecord { TopicId = old.Id }];
        return topic is null ? records : [.. records, .. ReadWhole(image, topic, old?.Id == topic.Id ? old : null)];
    }

    private static int PartitionOf(string path) => KafkaPaths.Split(path) is [_, _, _, "partitions", var name, ..] && int.TryParse(name, out int index) ? index : -1;

    private static TopicImage Checked(MetadataImage image, TopicImage? old, TopicImage topic) =>
        image.Topics.Find(topic.Id) is { } twin && twin.Name != topic.Name ? throw new FormatException($"It has the id of {twin.Name}.")
        : (topic.Id == Guid.Empty || topic.Id == old?.Id) && topic.Partitions.Length < old?.Partitions.Length ? throw new FormatException("A topic cannot lose partitions.")
        : topic;

    /// <summary>A broker ignores an invalid setting, which is harmless unless the setting controls retention.</summary>
    private static Dictionary<string, string> Checked(Dictionary<string, string> settings) => settings.FirstOrDefault(static setting => setting.Key switch
    {
        "retention.ms" or "retention.bytes" => !long.TryParse(setting.Value, CultureInfo.InvariantCulture, out _),
        "cleanup.policy" => setting.Value.Split(',', StringSplitOptions.TrimEntries).Except(["compact", "delete", ""]).Any(),
        _ => false,
    }).Key is { } invalid ? throw new FormatException($"{invalid} has an invalid value.") : settings;

    private TopicImage? ReadVisible(MetadataImage image, string name, TopicImage? old)
    {
        string path = KafkaPaths.Topic(name);
        TopicImage? topic = znodes[path] is not { } node ? null
            : node.Data.Length == 0 ? old
            : errors.Try(path, () => Checked(image, old, TopicZnodes.ReadAssignment(name, node.Data))) ?? old;

        // Apache Kafka's controller deletes a topic only after its reassignments, which could not complete if the brokers stopped serving it.
        bool isDeleting = topic is not null && deletesTopics && znodes[KafkaPaths.Deletion(name)] is not null
            && !topic.Partitions.Any(static partition => Reassignment.Of(partition).IsUnderWay);
        bool lacksId = topic?.Id == Guid.Empty;
        KnownZnode? partitions = znodes[KafkaPaths.Partitions(name)];
        Guid copy = partitions is not null && KafkaUuid.TryParse(Encoding.UTF8.GetString(partitions.Data), out Guid parsed) ? parsed : Guid.Empty;

        // The znodes may have been copied by hand from another topic.
        topic = lacksId ? topic! with { Id = old?.Id ?? (image.Topics.Find(copy) is null ? copy : Guid.Empty) } : topic;
        WithoutIdCopy = partitions is not null && topic is not null && !lacksId && !isDeleting && topic.Id != copy
            ? WithoutIdCopy.SetItem(name, topic)
            : WithoutIdCopy.Remove(name);
        Deleting = isDeleting ? Deleting.SetItem(name, topic!) : Deleting.Remove(name);
        WithoutId = lacksId && !isDeleting ? WithoutId.SetItem(name, topic!) : WithoutId.Remove(name);
        return isDeleting || topic?.Id == Guid.Empty ? null : topic;
    }

    private List<IMetadataRecord> ReadWhole(MetadataImage image, TopicImage topic, TopicImage? old)
    {
        string path = KafkaPaths.TopicConfig(topic.Name);
        var settings = znodes[path] is null && old is not null ? null : errors.Try(path, () => Checked(ConfigZnode.Read(znodes[path])));
        List<IMetadataRecord> records = [.. Enumerable.Range(0, topic.Partitions.Length).Select(index => ReadPartition(topic, old, index)!).TakeWhile(static record => record is not null)];
        if (old is null)
        {
            if (settings is null || records.Count < topic.Partitions.Length)
            {
                return [];
            }

            records.Insert(0, TopicImage.RecordOf(topic.Name, topic.Id, origin: null, topic.HasDefaultFactor));
        }
        else if (old.HasDefaultFactor != topic.HasDefaultFactor)
        {
            records.Add(DefaultFactor.Note(topic.Id, topic.HasDefaultFactor).Message);
        }

        if (settings is not null && (old is null || !settings.ToHashSet().SetEquals(image.Configurations.OfTopic(topic.Name))))
        {
            records.AddRange(ImageDifference.Replace(image, ConfigResource.Topic(topic.Name), settings));
        }

        return records;
    }

    /// <summary>Returns null if the state of a partition that was not known before is malformed.</summary>
    private PartitionRecord? ReadPartition(TopicImage topic, TopicImage? old, int index)
    {
        string path = KafkaPaths.State(topic.Name, index);
        PartitionRegistration? last = old?.Partition(index);
        PartitionRegistration? partition = znodes[path] is { } state ? errors.Try(path, () => TopicZnodes.ReadState(topic.Partitions[index], state)) ?? last
            : last is { PartitionEpoch: not TopicZnodes.NoEpoch } ? last
            : topic.Partitions[index];
        return partition?.ToRecord(topic.Id, index, MetadataVersion.LastWithZooKeeper);
    }
}
