using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Moves replicas between the log directories of this broker (KIP-113): copies the log while it is in use, and then replaces it with the copy. As a metadata
/// subscriber, after the <see cref="PartitionPublisher"/>, it also resumes moves that the last shutdown interrupted. Thread-safe.
/// </summary>
internal sealed partial class ReplicaMoves(
    PartitionTable partitions,
    LogManager logs,
    CurrentConfiguration configuration,
    ReplicationThrottle throttle,
    Action<Partition> onMoved,
    NodeTasks tasks,
    Action<PartitionEvent> report,
    ILogger logger) : IMetadataPublisher
{
    private const int ChunkBytes = 1 << 20;

    /// <summary>After this many chunks, a replica yields to the others.</summary>
    private const int ChunksInARow = 16;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly DiskThreads _copying = new(tasks.Threads, "replica alter log dirs", () => configuration.Value.NumReplicaAlterLogDirsThreads);
    private readonly Lock _gate = new();
    private readonly HashSet<PartitionLog> _running = [];

    /// <summary>
    /// Starts to move a replica to the log directory with this path. This cancels any move to another directory, so passing the current directory just cancels.
    /// Creates a directory, and so waits for the disk.
    /// </summary>
    public ErrorCode Begin(TopicPartition id, string path)
    {
        if (!MovingLogs.CanMove(id))
        {
            return ErrorCode.InvalidTopicException;
        }

        var target = logs.Directories.FirstOrDefault(directory => directory.DirectoryPath == Path.TrimEndingDirectorySeparator(path));
        if (target is null)
        {
            return ErrorCode.LogDirNotFound;
        }

        if (!target.IsOnline)
        {
            return ErrorCode.KafkaStorageError;
        }

        if (CordonedLogDirs.Contain(configuration.Value, target))
        {
            return ErrorCode.InvalidReplicaAssignment;
        }

        var error = partitions.FindReplica(id.Topic, id.Partition, out var partition);
        if (partition is not null)
        {
            return Begin(partition, target);
        }

        if (error != ErrorCode.KafkaStorageError)
        {
            // The replica may be assigned later, and will then be created there.
            logs.Moving.Prefer(id, target);
        }

        return error == ErrorCode.NotLeaderOrFollower ? ErrorCode.ReplicaNotAvailable : error;
    }

    public void OnMetadataChange(MetadataChange change)
    {
        foreach (var copy in logs.Moving.All)
        {
            try
            {
                ResumeOrCancel(copy);
            }
            catch (Exception failure)
            {
                // This runs on the metadata loop, which must keep running.
                report(new ReplicationEvent.MoveNotResumed(copy.TopicPartition, failure));
            }
        }
    }

    private void ResumeOrCancel(PartitionLog copy)
    {
        var id = copy.TopicPartition;
        var error = partitions.FindReplica(id.Topic, id.Partition, out var partition);
        if (partition?.TopicId == copy.TopicId)
        {
            Run(partition, copy);
        }
        else if (error != ErrorCode.KafkaStorageError)
        {
            // The topic was deleted or has moved away while the broker was down.
            logs.Moving.Cancel(id);
        }
    }

    private ErrorCode Begin(Partition partition, LogDirectory target)
    {
        if (logs.Moving.Find(partition.Id) is { } other && logs.DirectoryOf(other) != target)
        {
            if (!logs.Moving.Cancel(partition.Id))
            {
                return ErrorCode.ReplicaNotAvailable;
            }

            report(new ReplicationEvent.MoveCancelled(partition.Id, other.DirectoryPath));
        }

        var original = partition.Log;
        if (logs.DirectoryOf(original) == target)
        {
            return ErrorCode.None;
        }

        if (logs.Directories.Any(static directory => !directory.IsOnline))
        {
            // The missing directory may have a copy already.
            return ErrorCode.KafkaStorageError;
        }

        try
        {
            Run(partition, logs.Moving.Begin(original, target));
            return ErrorCode.None;
        }
        catch (IOException failure)
        {
            report(new ReplicationEvent.MoveNotStarted(partition.Id, target.DirectoryPath, failure));
            return ErrorCode.KafkaStorageError;
        }
    }

    private void Run(Partition partition, PartitionLog copy)
    {
        lock (_gate)
        {
            if (!tasks.IsStopping && !_running.Contains(copy))
            {
                report(new ReplicationEvent.MoveStarted(partition.Id, partition.Log.DirectoryPath, copy.DirectoryPath));
                _running.Add(copy);
                tasks.Start("moving a replica to another directory", () => tasks.Threads.Run(() => MoveAsync(partition, copy)));
            }
        }
    }

    private async Task MoveAsync(Partition partition, PartitionLog copy)
    {
        try
        {
            var lastError = ErrorCode.None;
            while (!tasks.IsStopping && logs.Moving.Find(partition.Id) == copy && !partition.Log.IsFailed)
            {
                if (HostOf(copy) is not { } current)
                {
                    await tasks.DelayAsync(Pause).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    continue;
                }

                partition = current;
                var (error, failure) = await TryCopyAsync(partition, copy).ConfigureAwait(false);
                if (error != ErrorCode.None && error != lastError && logs.Moving.Find(partition.Id) == copy)
                {
                    ReportHeldUp(partition, copy, error, failure);
                }
                else if (failure is not null && logs.Moving.Find(partition.Id) != copy)
                {
                    LogFailedAtEnd(failure, partition.Id);
                }

                lastError = error;
                if (error != ErrorCode.None || throttle.DelayMs() > 0)
                {
                    // Do not wait for the whole delay, because the limit may change.
                    await tasks.DelayAsync(Pause).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        catch (Exception failure)
        {
            report(new ReplicationEvent.MoveNotResumed(partition.Id, failure));
        }
        finally
        {
            if (logs.Moving.Find(partition.Id) is null)
            {
                partition.Log.Relocation.ResumeCompaction();
            }

            lock (_gate)
            {
                _running.Remove(copy);
            }
        }
    }

    /// <summary>Returns null while the replica is offline, as on a stalled disk. It then returns as another object.</summary>
    private Partition? HostOf(PartitionLog copy)
    {
        partitions.FindReplica(copy.TopicPartition.Topic, copy.TopicPartition.Partition, out var partition);
        return partition?.TopicId == copy.TopicId ? partition : null;
    }

    private void ReportHeldUp(Partition partition, PartitionLog copy, ErrorCode error, Exception? failure)
    {
        if (failure is IOException full && full.IsDiskFull())
        {
            LogNoRoom(partition.Id, copy.DirectoryPath, full.Message);
        }
        else
        {
            LogHeldUp(failure, partition.Id, copy.DirectoryPath, error);
        }
    }

    private async Task<(ErrorCode Error, Exception? Failure)> TryCopyAsync(Partition partition, PartitionLog copy)
    {
        try
        {
            return (await _copying.Run(() => Copy(partition, copy)).ConfigureAwait(false), null);
        }
        catch (Exception failure)
        {
            return (ErrorCode.UnknownServerError, failure);
        }
    }

    /// <summary>Copies for a while, and finishes the move if the copy has nearly caught up.</summary>
    private ErrorCode Copy(Partition partition, PartitionLog copy)
    {
        var original = partition.Log;
        original.Relocation.PauseCompaction();
        for (int chunks = 0; chunks < ChunksInARow && !tasks.IsStopping && throttle.DelayMs() == 0; chunks++)
        {
            var (error, bytes) = LogCopy.Next(original, copy, ChunkBytes);
            if (error != ErrorCode.None)
            {
                return error;
            }

            throttle.Record(bytes);
            if (bytes < ChunkBytes / 2)
            {
                return Finish(partition, copy);
            }
        }

        return ErrorCode.None;
    }

    private ErrorCode Finish(Partition partition, PartitionLog copy)
    {
        // Most of the copy is flushed before appends have to wait for the rest.
        var error = copy.Flush();
        if (error != ErrorCode.None)
        {
            return error;
        }

        (error, bool isDone) = partition.TryReplaceLog(copy, logs.Moving);
        if (isDone)
        {
            if (HostOf(copy) is { } reopened && reopened != partition)
            {
                // The replica has gone offline and returned during the last step.
                partition = reopened;
                partition.OnLogReplaced(partition.Log, copy);
            }

            report(new ReplicationEvent.Moved(partition.Id, copy.DirectoryPath));
        }

        // If the target has failed after the copy's rename, the controller elects another leader only once it knows of the move.
        if (isDone || partition.Log.IsFailed)
        {
            onMoved(partition);
        }

        return error;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The move of {Partition} to {Directory} failed with {Error} and is retried every second")]
    private partial void LogHeldUp(Exception? failure, TopicPartition partition, string directory, ErrorCode error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The move of {Partition} to {Directory} waits, because a disk is too full even to create or rename a directory ({Reason}). "
            + "Free some space on that disk. The move is retried every second")]
    private partial void LogNoRoom(TopicPartition partition, string directory, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The move of {Partition} failed while it was being finished or cancelled. "
            + "Check which directory has the partition with barnabas log-dirs --describe")]
    private partial void LogFailedAtEnd(Exception failure, TopicPartition partition);
}
