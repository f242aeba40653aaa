using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Directories;

/// <summary>
/// <c>unverified-logs</c>: lists the partitions, with their topic ids, whose logs were used although the metadata had them in
/// a missing directory. The file is beside the metadata log, because the logs may move. Only an operator deletes it. Stateless.
/// </summary>
internal static class UnverifiedLogs
{
    public const string FileName = "unverified-logs";

    public static string PathIn(string directory) => Path.Combine(directory, FileName);

    /// <exception cref="IOException">The disk failed or is full.</exception>
    public static void Add(IDisk disk, string directory, IEnumerable<(TopicPartition Id, Guid TopicId)> partitions)
    {
        var lines = In(disk, directory).Union(partitions).Select(static one => $"{one.Id} {KafkaUuid.ToText(one.TopicId)}\n");
        disk.ReplaceFile(PathIn(directory), string.Concat(lines));
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public static IEnumerable<(TopicPartition Id, Guid TopicId)> In(IDisk disk, string directory)
    {
        string path = PathIn(directory);
        foreach (string line in disk.FileExists(path) ? disk.ReadText(path).Split('\n', StringSplitOptions.TrimEntries) : [])
        {
            if (line.Split(' ') is [var name, var text] && TopicPartition.TryParse(name, out TopicPartition id) && KafkaUuid.TryParse(text, out Guid topicId))
            {
                yield return (id, topicId);
            }
        }
    }
}
