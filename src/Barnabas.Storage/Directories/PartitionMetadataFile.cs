using System.Text;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary><c>partition.metadata</c> (version 0): the id of the topic that a partition directory belongs to. Stateless.</summary>
internal static class PartitionMetadataFile
{
    public const string FileName = "partition.metadata";

    private const string VersionPrefix = "version: ";
    private const string TopicIdPrefix = "topic_id: ";

    /// <summary>Returns an empty id if there is no file, or if a power loss has wiped its content.</summary>
    /// <exception cref="InvalidDataException">The file does not have this format.</exception>
    public static Guid Read(IDisk disk, string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (!disk.FileExists(path))
        {
            return Guid.Empty;
        }

        byte[] bytes = disk.ReadFile(path);
        if (!bytes.AsSpan().ContainsAnyExcept((byte)0))
        {
            return Guid.Empty;
        }

        string[] lines = Encoding.UTF8.GetString(bytes).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return lines is [VersionPrefix + "0", var line] && line.StartsWith(TopicIdPrefix, StringComparison.Ordinal)
            && KafkaUuid.TryParse(line.AsSpan(TopicIdPrefix.Length), out Guid id)
                ? id
                : throw new InvalidDataException($"{path} is not a partition metadata file of version 0.");
    }

    /// <summary>Writes the file completely or not at all, even if the process is killed. It survives a power loss only after a sync.</summary>
    public static void Write(IDisk disk, string directory, Guid topicId)
    {
        string path = Path.Combine(directory, FileName);
        string temporary = path + ".tmp";
        using (IDiskFile file = disk.Open(temporary, create: true))
        {
            file.Write(ContentFor(topicId), 0);
        }

        disk.MoveFile(temporary, path);
    }

    /// <summary>Whether an existing file is exactly as <see cref="Write"/> leaves it.</summary>
    public static bool Holds(IDisk disk, string directory, Guid topicId) =>
        disk.ReadFile(Path.Combine(directory, FileName)).AsSpan().SequenceEqual(ContentFor(topicId));

    private static byte[] ContentFor(Guid topicId) => Encoding.UTF8.GetBytes($"{VersionPrefix}0\n{TopicIdPrefix}{KafkaUuid.ToText(topicId)}");
}
