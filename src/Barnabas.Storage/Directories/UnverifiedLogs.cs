using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>
/// <c>unverified-logs</c>: lists the partitions whose logs in a directory were used although the metadata had them in a
/// missing one. Only an operator deletes the file. Stateless.
/// </summary>
internal static class UnverifiedLogs
{
    public static string PathIn(string directory) => Path.Combine(directory, "unverified-logs");

    /// <exception cref="IOException">The disk failed or is full.</exception>
    public static void Add(IDisk disk, string directory, IEnumerable<TopicPartition> partitions) =>
        disk.ReplaceFile(PathIn(directory), string.Concat(In(disk, directory).Union(partitions).Select(static id => $"{id}\n")));

    /// <exception cref="IOException">The disk failed.</exception>
    public static IEnumerable<TopicPartition> In(IDisk disk, string directory)
    {
        string path = PathIn(directory);
        foreach (string line in disk.FileExists(path) ? disk.ReadText(path).Split('\n', StringSplitOptions.TrimEntries) : [])
        {
            if (TopicPartition.TryParse(line, out TopicPartition partition))
            {
                yield return partition;
            }
        }
    }
}
