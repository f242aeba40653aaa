using Barnabas.Raft.Formatting;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.LogDirs;

/// <summary>What a start finds in a log directory before it opens any log. Immutable.</summary>
internal sealed record DirectoryContents(string Path)
{
    /// <summary>The file that a node leaves in each of its directories when it creates a cluster. Only its presence counts.</summary>
    public const string CreationFile = "cluster-created";

    /// <summary>The file that <c>barnabas restore</c> keeps in the metadata directory until it has finished.</summary>
    public const string RestoreFile = "restore-in-progress";

    /// <summary>Null if the directory is not formatted.</summary>
    public string? ClusterId { get; init; }

    public bool IsUnreadable { get; init; }

    public bool HasMetadataLog { get; init; }

    public bool HasRestoreFile { get; init; }

    public bool HasReplacementMark { get; init; }

    public bool HasJournal { get; init; }

    /// <summary>The name of one partition's directory; null if there is none.</summary>
    public string? Partition { get; init; }

    /// <summary>Whether there is anything besides a metadata log and what formatting or a new file system leaves.</summary>
    public bool HasOtherData { get; init; }

    /// <summary>Whether the directory has the <see cref="CreationFile"/>, or a registered broker has closed it. Either shows that its cluster exists.</summary>
    public bool WasInService { get; init; }

    /// <exception cref="IOException">The disk failed.</exception>
    public static DirectoryContents Read(IDisk disk, string path, string? clusterId)
    {
        if (!disk.DirectoryExists(path))
        {
            return new DirectoryContents(path);
        }

        string metadataLog = System.IO.Path.GetFileName(MetadataLog.PathIn(path));
        string[] files = disk.Files(path);

        // The directories of partitions all have a dash in their names. Others, such as lost+found or a scratch cluster, are not the broker's.
        string[] directories = [.. disk.Directories(path).Where(name => name.Contains('-') && name != metadataLog)];
        return new DirectoryContents(path)
        {
            ClusterId = clusterId,
            HasMetadataLog = disk.DirectoryExists(MetadataLog.PathIn(path)),
            HasRestoreFile = files.Contains(RestoreFile),
            HasReplacementMark = files.Contains(ReplacementMark.FileName),
            HasJournal = files.Any(static name => JournalFileName.Parse(name) is not null),
            Partition = directories.Where(IsPartition).Min(StringComparer.Ordinal),
            HasOtherData = directories.Concat(files).Any(IsData),
            WasInService = files.Contains(CreationFile) || WasClosedByBroker(disk, path, files),
        };
    }

    /// <summary>The marker of a clean shutdown alone proves nothing: it is hidden, so it survives "rm -r *".</summary>
    private static bool WasClosedByBroker(IDisk disk, string path, string[] files) =>
        files.Contains(LogDirectory.HighWatermarkFile)
        && CleanShutdownFile.Exists(disk, path)
        && CleanShutdownFile.ReadBrokerEpoch(disk, path) >= 0;

    private static bool IsPartition(string name) => TopicPartition.TryParse(name, out _)
        || PartitionDirectoryName.TryParse(name, PartitionDirectoryName.Future, out _)
        || PartitionDirectoryName.TryParse(name, PartitionDirectoryName.Stray, out _);

    private static bool IsData(string name) => !name.StartsWith('.')
        && !name.StartsWith(StorageFormatter.BootstrapFileName, StringComparison.Ordinal)
        && !name.StartsWith(ReplacementMark.FileName, StringComparison.Ordinal)
        && !name.StartsWith(MembershipFile.FileName, StringComparison.Ordinal)
        && !name.StartsWith(RestoreFile, StringComparison.Ordinal)
        && !name.StartsWith(MetaProperties.FileName, StringComparison.Ordinal);
}
