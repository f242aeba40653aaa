using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Catalog;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>A <see cref="LogManager"/> with one partition, used as a broker uses it. The search calls internal members of the storage only here.</summary>
internal sealed class StorageProcess
{
    private const int MaxCheckSteps = 10;

    public static readonly TopicPartition Partition = new("t", 0);

    /// <summary>A file takes two rounds, which may overlap. Half of a round ends within its entry.</summary>
    private static readonly JournalOptions SmallJournal =
        new() { MinFileBytes = 512, MaxFileBytes = 512, BlockBytes = 64, MaxEntryBytes = 256, MinOverlap = 2, HasSeededIds = true };

    private static readonly FakeTimeProvider Clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));

    private readonly Scenario _scenario;
    private readonly StorageContext _context;
    private readonly Queue<Action> _waiting = new();
    private readonly Queue<Action> _flushes = new();
    private readonly RemoteCatalog _catalog = new();

    /// <param name="scenario">The directories and settings.</param>
    /// <param name="disk">The disk to load.</param>
    /// <param name="seed">Must differ between runs on one disk, because directory names are drawn from it.</param>
    /// <exception cref="IOException">The load failed.</exception>
    public StorageProcess(Scenario scenario, IDisk disk, int seed)
    {
        _scenario = scenario;

        // A broker learns the cleanup policy of a topic only after the load.
        LogConfig atLoad = scenario.Config with { CleanupPolicy = CleanupPolicy.Delete, Tiering = null, IsProvisional = true };
        _context = new StorageContext(Clock, new Random(seed))
        {
            Disk = disk,
            RemoteCatalog = _catalog,
            Background = _waiting.Enqueue,
            Threads = new DiskThreads(new OneThread(_flushes.Enqueue), "disk", static () => 1),
            Journal = scenario.HasJournal ? SmallJournal : JournalOptions.Off,
        };
        Manager = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = scenario.Directories,
            Context = _context,
            ConfigOf = _ => atLoad,
            InitialTaskDelayMs = long.MaxValue,
        });
        int newest = Manager.Namesakes.All.Append(Log).Max(GenerationOf);
        Manager.Namesakes.KeepCurrent(log => GenerationOf(log) == newest);
    }

    public LogManager Manager { get; }

    public PartitionLog? Log => Manager.Get(Partition);

    /// <summary>The future log of a move.</summary>
    public PartitionLog? Copy => Manager.Moving.Find(Partition);

    public bool IsHealthy => Manager.Directories.All(static directory => directory.IsOnline) && Log is { IsFailed: false };

    public int WaitingWork => _waiting.Count + _flushes.Count;

    /// <summary>Counts the topics that have had the partition's name, from 1. Returns 0 for a log without a topic id.</summary>
    public static int GenerationOf(PartitionLog? log) => log is null ? 0 : log.TopicId.ToByteArray()[^1];

    public static Guid TopicIdOf(int generation) => new(0x0c0ffee0, 0, 0, 0, 0, 0, 0, 0, 0, 0, (byte)generation);

    /// <summary>Makes the log that of a topic, as the metadata would. Deletes a log or a copy of an earlier topic.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public PartitionLog Assign(int generation)
    {
        if (GenerationOf(Log) is > 0 and int loaded && loaded != generation && Manager.Delete(Partition) != ErrorCode.None)
        {
            throw new IOException("The log of an earlier topic could not be deleted.");
        }

        if (Copy is not null && GenerationOf(Copy) != generation)
        {
            CancelMove();
        }

        return Manager.GetOrCreate(Partition, TopicIdOf(generation), _scenario.Config);
    }

    /// <summary>The catalog forgets the upload at once, so that it cannot make up for epochs that the log has lost.</summary>
    public void ExpireLocally()
    {
        PartitionLog log = Log!;
        FakeUploads.Add(_catalog, log.TopicId, log.LogStartOffset, log.ActiveSegmentBaseOffset, [.. log.Epochs.Below(log.ActiveSegmentBaseOffset)]);
        log.UpdateConfig(_scenario.Config with { Tiering = new() { LocalRetentionBytes = log.ActiveSegmentSize + 1 } });
        log.DeleteOldSegments(Batch.Time);
        log.UpdateConfig(_scenario.Config);
        _catalog.Remove(log.TopicId, Partition.Partition);
    }

    /// <summary>Makes the log continue after these batches.</summary>
    public ErrorCode SkipRemote(StoredBatch[] remote, int? leaderEpoch)
    {
        var producers = new ProducerStateManager(new ProducerCounts(MemoryBudget.Unlimited()));
        Array.ForEach(remote, batch => producers.Apply(batch.ToBytes(), out _));
        EpochEntry[] epochs = [.. remote.DistinctBy(static batch => batch.Epoch).Select(static batch => new EpochEntry(batch.Epoch, batch.First))];
        RemoteSegment segment = FakeUploads.Add(new RemoteCatalog(), Log!.TopicId, remote[0].First, remote[^1].Last + 1, epochs);
        return Log.Tiering.RestartAfter(segment, new SegmentEndState(producers.Snapshot(), CheckpointFile.FormatEpochs(epochs)), remote[0].First, leaderEpoch);
    }

    /// <summary>A full directory still has its reserve.</summary>
    public ErrorCode PrepareStray(long offset, int leaderEpoch, bool isFull)
    {
        PartitionLog log = Log!;
        DirectorySpace room = Manager.DirectoryOf(log).Room;
        if (isFull)
        {
            room.OnRefused(bytes: 1);
        }

        Keep();
        RunWaiting();
        room.Check();
        return Keep();

        ErrorCode Keep() => log.Salvage.Keep(offset, leaderEpoch, SalvageReason.Committed, mayEmpty: isFull);
    }

    /// <summary>The rest of the maintenance notices a failed sync.</summary>
    public void TrimStrays()
    {
        new StrayTrimming(Manager.DirectoryOf(Log!), _context).Run();
        RunBackground();
    }

    public Task<ErrorCode> BeginFlush() => Log!.Flusher.FlushAsync();

    /// <summary>Runs the flushes that callers wait for, but not the work in the background.</summary>
    public ErrorCode AwaitFlush()
    {
        Task<ErrorCode> flush = BeginFlush();
        RunFlushes();
        return flush.IsCompleted ? flush.GetAwaiter().GetResult() : throw new InvalidOperationException("A flush never ends.");
    }

    public void RunFlushes()
    {
        while (_flushes.TryDequeue(out Action? work))
        {
            work();
        }
    }

    public void RestoreHighWatermark() => Log!.RestoreHighWatermark();

    /// <summary>A log that is being cut refuses, and a failure of the disk shows in <see cref="IsHealthy"/>.</summary>
    public void SavePoint() => Log!.ResumePoints.Advance();

    public void CheckSkipped()
    {
        WorkQueue checks = Manager.DirectoryOf(Log!).Checks;

        // A step that fails is queued again.
        for (int step = 0; step < MaxCheckSteps && checks.Take(long.MaxValue, delayMs: 0) is { } check; step++)
        {
            check();
        }
    }

    public void RunBackground()
    {
        RunWaiting();
        Manager.Tick(Batch.Time);
        RunWaiting();
    }

    /// <summary>Begins or resumes a move to the other directory, and copies all that there is.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public ErrorCode CopyLog()
    {
        LogDirectory target = Manager.Directories.Single(directory => directory != Manager.DirectoryOf(Log!));
        PartitionLog original = Log!;
        PartitionLog copy = Manager.Moving.Begin(original, target);
        while (true)
        {
            (ErrorCode error, int bytes) = LogCopy.Next(original, copy, maxBytes: 4096);
            if (error != ErrorCode.None || bytes == 0)
            {
                return error;
            }
        }
    }

    /// <exception cref="IOException">The disk failed or is full.</exception>
    public bool TryMove() =>
        CopyLog() == ErrorCode.None && Copy?.Flush() == ErrorCode.None && Manager.Moving.TryFinish(Log!, Copy, static () => { }).IsDone;

    public void CancelMove() => Manager.Moving.Cancel(Partition);

    private void RunWaiting()
    {
        while (_flushes.TryDequeue(out Action? work) || _waiting.TryDequeue(out work))
        {
            work();
        }
    }
}
