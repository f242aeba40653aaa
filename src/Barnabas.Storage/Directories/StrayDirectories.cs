using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Directories;

/// <summary>Finds the directories whose names end in <see cref="PartitionDirectoryName.Stray"/>. Stateless.</summary>
internal static class StrayDirectories
{
    /// <exception cref="IOException">The disk failed.</exception>
    public static IEnumerable<(string Path, TopicPartition Partition)> In(IDisk disk, string logDirectory)
    {
        foreach (string name in ISuffixSearch.On(disk, logDirectory, PartitionDirectoryName.Stray))
        {
            if (PartitionDirectoryName.TryParse(name, PartitionDirectoryName.Stray, out TopicPartition partition))
            {
                yield return (Path.Combine(logDirectory, name), partition);
            }
        }
    }
}
