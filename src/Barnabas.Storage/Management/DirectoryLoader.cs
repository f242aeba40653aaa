using System.Collections.Concurrent;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management;

/// <summary>Loads all logs of one log directory, several in parallel. For one load.</summary>
internal sealed class DirectoryLoader(
    LogDirectory directory, ReplayReport replay, DirectoryRemovals removals, LogManagerOptions options, StorageContext context)
{
    private const string RemoteIndexCache = "remote-log-index-cache";

    /// <summary>Partition directories that were being deleted when the broker stopped.</summary>
    public List<string> Deleted { get; } = [];

    /// <summary>What the checkpoint says, also of partitions that have no directory here.</summary>
    public Dictionary<TopicPartition, long> RecoveryPoints { get; private set; } = [];

    /// <exception cref="IOException">The disk failed.</exception>
    public IReadOnlyCollection<PartitionLog> Load()
    {
        long started = context.Time.GetTimestamp();
        var partitions = new List<(TopicPartition Partition, string Name)>();
        List<string> strays = [];
        string[] names = [.. context.Disk.Directories(directory.DirectoryPath)];
        foreach (string name in names)
        {
            if (name.EndsWith(PartitionDirectoryName.Deleted, StringComparison.Ordinal))
            {
                Deleted.Add(Path.Combine(directory.DirectoryPath, name));
            }
            else if (name.EndsWith(PartitionDirectoryName.Stray, StringComparison.Ordinal))
            {
                strays.Add(name);
            }
            else if (!PartitionDirectoryName.TryParse(name, PartitionDirectoryName.Future, out TopicPartition partition) && !TopicPartition.TryParse(name, out partition))
            {
                if (name != RemoteIndexCache)
                {
                    StorageLog.UnknownDirectory(context.Logger, name);
                }
            }
            else if (context.Disk.FileExists(Path.Combine(directory.DirectoryPath, name, DirectoryRemovals.MarkerFile)))
            {
                removals.Resume(directory, partition, Path.Combine(directory.DirectoryPath, name));
            }
            else if (partition.Topic != DirectoryNames.MetadataTopic)
            {
                partitions.Add((partition, name));
            }
        }

        strays.RemoveAll(name => StrayExpiry.IsRemovedReplica(context.Disk, Path.Combine(directory.DirectoryPath, name)));
        if (strays.Count > 0)
        {
            StorageLog.StrayDirectories(context.Logger, directory.DirectoryPath, strays.Count, strays[0]);
        }

        if (!directory.HadCleanShutdown)
        {
            // Sync all existing names once, also those of removed logs. Only directories that are created later then need a sync with their first records.
            directory.Syncer.SyncDirectory(directory.DirectoryPath);
        }

        ConcurrentBag<PartitionLog> logs = Load(partitions);
        if (logs.Any(static log => log.WasDamaged || log.IsLost))
        {
            directory.OnDamageFound();
        }

        StorageLog.Loaded(
            context.Logger,
            logs.Count,
            directory.DirectoryPath,
            context.Time.GetElapsedTime(started).TotalMilliseconds,
            directory.HadCleanShutdown switch
            {
                true => "clean stop before",
                false when logs.IsEmpty => "new or empty directory",
                false => "no clean stop before",
            });
        return logs;
    }

    private ConcurrentBag<PartitionLog> Load(List<(TopicPartition Partition, string Name)> partitions)
    {
        RecoveryPoints = directory.Checkpoints.Read(LogDirectory.RecoveryPointFile);
        Dictionary<TopicPartition, long> logStarts = directory.Checkpoints.Read(LogDirectory.LogStartOffsetFile);
        Dictionary<TopicPartition, long> cleanedUpTo = directory.Checkpoints.Read(LogDirectory.CleanerOffsetFile);
        Dictionary<TopicPartition, long> checkedEpochs = directory.HadCleanShutdown ? directory.Checkpoints.Read(LogDirectory.CheckedEpochsFile) : [];
        var journal = new JournalContinuation(replay.Notes);
        var logs = new ConcurrentBag<PartitionLog>();
        var buffers = new ConcurrentBag<ScanBuffer>();
        try
        {
            context.Threads.ForEach(
                partitions,
                options.RecoveryThreadsPerDirectory,
                found =>
                {
                    (TopicPartition partition, string name) = found;
                    ScanBuffer buffer = buffers.TryTake(out ScanBuffer? free) ? free : new();
                    logs.Add(PartitionLog.Open(
                        new PartitionLogOptions
                        {
                            TopicPartition = partition,
                            Directory = Path.Combine(directory.DirectoryPath, name),
                            Context = context,
                            Home = directory,
                            Journal = journal,
                            Config = options.ConfigOf(partition.Topic),
                            RecoveryPoint = RecoveryPoints.GetValueOrDefault(partition),
                            LogStartOffset = logStarts.GetValueOrDefault(partition),
                            CleanedUpTo = cleanedUpTo.GetValueOrDefault(partition),
                            HadCleanShutdown = directory.HadCleanShutdown,
                            CheckedEpochs = checkedEpochs.TryGetValue(partition, out long fingerprint) ? fingerprint : null,
                        },
                        buffer));
                    buffers.Add(buffer);
                });
        }
        catch (AggregateException exception) when (exception.InnerExceptions.FirstOrDefault(inner => inner is IOException or InvalidDataException) is { } failure)
        {
            foreach (PartitionLog log in logs)
            {
                log.CloseHandles();
            }

            throw failure as IOException ?? new IOException(failure.Message, failure);
        }

        return logs;
    }
}
