using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Loading;

namespace Barnabas.Storage.Management;

/// <summary>Deletes the copies of unconfirmed records, which any restart of a busy leader may leave. Stateless.</summary>
internal static class StrayExpiry
{
    private const long MinAgeMs = 7 * 24 * 3_600_000L;

    /// <summary>On a full disk, expired records need no copy. A newer stray may still be waiting for its cut.</summary>
    private const long MinAgeIfFullMs = 60_000;

    /// <exception cref="IOException">The disk failed.</exception>
    public static void Run(LogManager manager, LogDirectory directory, StorageContext context, long now)
    {
        foreach (string name in context.Disk.Directories(directory.DirectoryPath))
        {
            if (!PartitionDirectoryName.TryParse(name, PartitionDirectoryName.Stray, out TopicPartition partition))
            {
                continue;
            }

            string path = Path.Combine(directory.DirectoryPath, name);
            string marker = Path.Combine(path, Salvage.ExpiryMarker);
            try
            {
                if ((manager.Get(partition)?.Config ?? LogConfig.Default) is { IsProvisional: false, IsCleanupPaused: false, RetentionMs: >= 0 } config
                    && context.Disk.FileExists(marker)
                    && now - context.Disk.LastModified(marker) >= Math.Max(config.RetentionMs, MinAgeOf(config)))
                {
                    context.Disk.DeleteDirectory(path);
                    StorageLog.DeletedDirectory(context.Logger, path);
                }
            }
            catch (IOException failure)
            {
                // Operators work in these directories, which must not take the disk offline.
                StorageLog.PartitionTaskFailed(context.Logger, failure, "The deletion of a stray", partition.ToString());
            }
        }

        long MinAgeOf(LogConfig config) => directory.Room.IsFull && config.Expires ? MinAgeIfFullMs : MinAgeMs;
    }
}
