using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Simulation.Nodes.Disks;

/// <summary>Finds the partitions that have a log of one topic id in two directories. A broker copes with that, so its start would hide the mistake.</summary>
internal static class DoubledPartitions
{
    public static IEnumerable<string> On(PowerCutDisk disk, string[] logDirectories) =>
        from directory in logDirectories
        where !disk.IsOff && disk.DirectoryExists(directory)
        from name in disk.Directories(directory)
        let path = Path.Combine(directory, name)
        where TopicPartition.TryParse(name, out _) && !disk.FileExists(Path.Combine(path, DirectoryRemovals.MarkerFile))
        group path by (Name: name, TopicId: TopicIdOf(disk, path)) into logs
        where logs.Key.TopicId != Guid.Empty && logs.Count() > 1
        select logs.Key.Name;

    private static Guid TopicIdOf(PowerCutDisk disk, string path)
    {
        try
        {
            return PartitionMetadataFile.Read(disk, path);
        }
        catch (InvalidDataException)
        {
            // A power cut has torn the file, and the start has to deal with that.
            return Guid.Empty;
        }
    }
}
