using Barnabas.Broker.Configuration;
using Barnabas.Raft.Formatting;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Cache;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.LogDirs;

/// <summary>Hides the records and secrets in a node's directories from other users, even if other software has created the files. Stateless.</summary>
internal static partial class ExistingData
{
    private static readonly string[] Endings = [PartitionDirectoryName.Deleted, PartitionDirectoryName.Stray, PartitionDirectoryName.Future];

    public static void MakePrivate(BrokerConfiguration node, ILogger logger)
    {
        foreach (string directory in node.LogDirs.Append(node.MetadataLogDir).Select(LogDirectory.FullPath).Distinct())
        {
            if (PrivateFiles.Restrict(directory, HasRecords) is { } failure)
            {
                LogNotPrivate(logger, directory, failure);
            }
        }
    }

    /// <summary>The metadata log is named like a partition, and the bootstrap file may have SCRAM keys.</summary>
    private static bool HasRecords(string name) =>
        name is StorageFormatter.BootstrapFileName or CacheFiles.DirectoryName
        || TopicPartition.TryParse(name, out _)
        || Endings.Any(ending => PartitionDirectoryName.TryParse(name, ending, out _));

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Other users may be able to read the data in {Directory}, because its rights cannot be changed: {Reason} "
            + "As the directory's owner, run chmod -R o-rwx on it")]
    private static partial void LogNotPrivate(ILogger logger, string directory, string reason);
}
