using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management;

/// <summary>
/// Deletes the copies of unconfirmed records, which any restart of a busy leader may leave, the replicas that were removed while
/// the broker was down, and the strays that no cut has finished. Stateless.
/// </summary>
internal static class StrayExpiry
{
    private const long MinAgeMs = 7 * 24 * 3_600_000L;

    /// <summary>Whether a stray is the whole log of a removed replica, which a running broker would have deleted at once.</summary>
    public static bool IsRemovedReplica(IDisk disk, string stray) =>
        disk.FileExists(Path.Combine(stray, Salvage.ExpiryMarker))
        && disk.FileExists(Path.Combine(stray, PartitionMetadataFile.FileName));

    /// <exception cref="IOException">The disk failed.</exception>
    public static void Run(LogManager manager, LogDirectory directory, StorageContext context, long now)
    {
        foreach ((string path, TopicPartition partition) in StrayDirectories.In(context.Disk, directory.DirectoryPath))
        {
            PartitionLog? log = manager.Get(partition);
            try
            {
                // The log is asked first, because it may still change the marker. A log on another disk has no stray here.
                bool isInUse = log?.Home == directory && !log.Salvage.TryAbandon(path);
                if (!isInUse && (IsUnfinished(path) || HasExpired(path, log?.Config ?? LogConfig.Default)))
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

        bool IsUnfinished(string stray) => context.Disk.FileExists(Path.Combine(stray, Salvage.UnfinishedMarker));

        bool HasExpired(string stray, LogConfig config)
        {
            string marker = Path.Combine(stray, Salvage.ExpiryMarker);
            if (manager.IsCleanupPaused || !context.Disk.FileExists(marker))
            {
                return false;
            }

            long ageMs = now - context.Disk.LastModified(marker);
            if (IsRemovedReplica(context.Disk, stray))
            {
                return directory.Room.IsFull || ageMs >= MinAgeMs;
            }

            // On a full disk, expired records need no copy.
            long minAgeMs = directory.Room.IsFull && config.Expires ? 0 : MinAgeMs;
            return config is { IsProvisional: false, IsCleanupPaused: false, RetentionMs: >= 0 } && ageMs >= Math.Max(config.RetentionMs, minAgeMs);
        }
    }
}
