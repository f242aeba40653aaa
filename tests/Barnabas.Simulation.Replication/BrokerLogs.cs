using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Simulation.Replication;

/// <summary>The real logs of one incarnation of a broker, by partition. Stands in for the log manager and the cleaner's loop.</summary>
internal sealed class BrokerLogs(SimulatedBroker broker, SimulatedCluster cluster, StorageContext storage)
{
    private const int FileDeleteDelay = 1000;
    private const int ShortDeleteRetention = 1000;

    /// <summary>The buffer holds a few batches, so that a segment takes several writes.</summary>
    private static readonly CompactionOptions Cleaner = new() { BufferBytes = 512 };

    private readonly SortedDictionary<int, PartitionLog> _logs = [];

    public IEnumerable<int> Indexes => _logs.Keys;

    private BrokerDisk Disk => broker.Disk;

    /// <summary>Opens the logs that are on the disk. Returns false if the disk is too full for that.</summary>
    public bool TryLoad() => Enumerable.Range(0, cluster.Ledgers.Count).All(index => !Disk.Files.DirectoryExists(PathOf(index)) || TryOpen(index) is not null);

    /// <summary>Returns the log of a partition, or null if the disk is too full to create it.</summary>
    public PartitionLog? TryOpen(int index)
    {
        try
        {
            return _logs.GetValueOrDefault(index) ?? (_logs[index] = Open(index));
        }
        catch (IOException failure) when (failure.IsDiskFull())
        {
            broker.Trace("has no room for a log", index);
            return null;
        }
    }

    public void Delete(int index)
    {
        _logs[index].CloseHandles();
        _logs.Remove(index);
        Disk.Files.DeleteDirectory(PathOf(index));
        Disk.Checkpoints.Remove(index);
        cluster.Ledgers[index].OnDeleted(broker);
    }

    public void WriteCheckpoints(IReadOnlyDictionary<int, Partition> partitions)
    {
        foreach (var (index, log) in _logs)
        {
            // The checkpoint stands until the partition is opened.
            long highWatermark = partitions.GetValueOrDefault(index)?.HighWatermark ?? Disk.Checkpoints.GetValueOrDefault(index).HighWatermark;
            Disk.Checkpoints[index] = new(log.Flusher.RecoveryStart, log.LogStartOffset, highWatermark);
        }
    }

    public void Compact(Func<PartitionLog, bool> mayExpire)
    {
        foreach (var (index, log) in _logs)
        {
            log.DeleteDueFiles(storage.Now);
            if (log.Dirty(storage.Now) is { } dirty)
            {
                var options = Cleaner with { MayExpire = _ => mayExpire(log) };

                // A run that fails may still have replaced some segments.
                broker.Trace(log.TryCompact(dirty, options, CancellationToken.None) ? "has compacted up to" : "cannot compact up to", index, dirty.End);
                cluster.Ledgers[index].OnCompacted(broker, log);
            }
        }
    }

    /// <summary>Returns whether all logs were closed cleanly.</summary>
    public bool Close() => _logs.Values.Count(static log => log.Close() != ErrorCode.None) == 0;

    public void CloseHandles()
    {
        foreach (var log in _logs.Values)
        {
            log.CloseHandles();
        }
    }

    /// <summary>Drops any part of what was not flushed.</summary>
    public void LosePower(Random random)
    {
        long room = Disk.Files.Room;
        Disk.Files.MakeRoom();
        foreach (var (index, log) in _logs)
        {
            if (Disk.Checkpoints.TryGetValue(index, out var checkpoint))
            {
                // A real log directory lowers its entry before a truncated log drops the note that corrects the entry.
                Disk.Checkpoints[index] = checkpoint with { RecoveryPoint = Math.Min(checkpoint.RecoveryPoint, log.RecoveryPoint) };
            }

            int end = cluster.Ledgers[index].EndAfterPowerCut(broker, log.RecoveryPoint, random);
            if (cluster.Settings.Has(Situations.TornWrites) && end > log.LogStartOffset)
            {
                Tear(log, end, random);
            }
            else
            {
                log.TruncateTo(end);
            }

            cluster.Ledgers[index].OnLoss(broker, end);
        }

        Disk.Files.Room = room;
    }

    private static string PathOf(int partition) => $"{BrokerDisk.LogDirectory}/{SimulatedCluster.Topic}-{partition}";

    /// <summary>Cuts a log file within the batch at an offset. Later segments, indexes, snapshots and the epoch checkpoint still describe what is gone.</summary>
    private void Tear(PartitionLog log, long offset, Random random)
    {
        using var batch = log.Read(offset, maxBytes: 1, minOneMessage: true, long.MaxValue).Records;
        if (batch is not null)
        {
            using var file = Disk.Files.Open(LogFileNames.Of(log.DirectoryPath, batch.SegmentBaseOffset, LogFileNames.Log), create: false);
            file.SetLength(batch.Position + random.Next(1, batch.Length));
        }
    }

    private PartitionLog Open(int index)
    {
        var checkpoint = Disk.Checkpoints.GetValueOrDefault(index);
        var settings = cluster.Settings;
        var defaults = new LogConfig();
        Disk.Files.CreateDirectory(BrokerDisk.LogDirectory);
        return PartitionLog.Open(new()
        {
            TopicPartition = new(SimulatedCluster.Topic, index),
            Directory = PathOf(index),
            Context = storage,
            Config = new()
            {
                SegmentBytes = settings.SegmentBytes,
                SegmentMs = long.MaxValue / 2,
                FlushMessages = settings.FlushesEveryRecord ? 1 : long.MaxValue,
                CleanupPolicy = settings.Has(Situations.Compaction) ? CleanupPolicy.Compact | CleanupPolicy.Delete : CleanupPolicy.Delete,
                FileDeleteDelayMs = FileDeleteDelay,
                DeleteRetentionMs = settings.TombstonesExpire ? ShortDeleteRetention : defaults.DeleteRetentionMs,
                MinCleanableDirtyRatio = settings.TombstonesExpire ? 0 : defaults.MinCleanableDirtyRatio,
            },
            RecoveryPoint = checkpoint.RecoveryPoint,
            LogStartOffset = checkpoint.LogStart,
            HadCleanShutdown = Disk.CleanEpoch >= 0,
        });
    }
}
