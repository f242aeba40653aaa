using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Directories;

/// <summary>Keeps a partition out of a directory that belongs to another topic, and away from names that Windows reserves. Stateless.</summary>
internal static class DirectoryNames
{
    public const string MetadataTopic = "__cluster_metadata";

    /// <summary>
    /// Whether Windows treats the directory names of a topic as device names. Only the part before the first dot matters, so <c>aux.events-0</c> is reserved
    /// and <c>aux-0</c> is not. A dot at the end of a topic name does no harm, because the partition number follows it.
    /// </summary>
    public static bool IsReserved(string topic) => topic.IndexOf('.') is 3 or 4
        && topic[..topic.IndexOf('.')].ToUpperInvariant()
            is "CON" or "PRN" or "AUX" or "NUL" or ['C', 'O', 'M', >= '0' and <= '9'] or ['L', 'P', 'T', >= '0' and <= '9'];

    /// <summary>Returns the reason why a partition's log cannot be created in a log directory, or null if it can.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static string? WhyUnusable(IDisk disk, LogDirectory directory, TopicPartition partition, Guid topicId)
    {
        const string Remedy = "Use another topic name, or move the replica to a broker with a case-sensitive file system, as on Linux.";
        if (directory.IgnoresCase && IsReserved(partition.Topic))
        {
            return $"Windows reserves its name for a device. {Remedy}";
        }

        if (directory.IgnoresCase && partition.Topic.Equals(MetadataTopic, StringComparison.OrdinalIgnoreCase))
        {
            return $"the file system ignores case, and {MetadataTopic} is the name of the metadata log. {Remedy}";
        }

        string name = partition.ToString();
        string path = Path.Combine(directory.DirectoryPath, name);
        if (!disk.DirectoryExists(path))
        {
            return null;
        }

        string[] names = disk.Directories(directory.DirectoryPath);
        if (!names.Contains(name))
        {
            string? other = Array.Find(names, candidate => candidate.Equals(name, StringComparison.OrdinalIgnoreCase));
            return $"the file system ignores case, so it would share the directory {other ?? name} with another topic. {Remedy}";
        }

        try
        {
            Guid owner = PartitionMetadataFile.Read(disk, path);
            return IsAnotherTopic(owner, topicId) ? $"{path} belongs to the topic with id {KafkaUuid.ToText(owner)}. Move that directory away." : null;
        }
        catch (InvalidDataException damage)
        {
            return $"{damage.Message} Move that directory away.";
        }
    }

    /// <summary>An empty id proves nothing: the topic predates topic ids, or its id has not been written yet.</summary>
    public static bool IsAnotherTopic(Guid one, Guid other) => one != Guid.Empty && other != Guid.Empty && one != other;
}
