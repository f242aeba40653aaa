using System.Buffers;
using System.Collections.Concurrent;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>
/// Real threads append, cut, read, compact, delete and move at once, in real files. The crash search and the simulations run
/// one step at a time, and cannot find these races.
/// </summary>
public sealed class ThreadStressTests : IDisposable
{
    private const int Keys = 20;

    private static readonly LogConfig Small = new() { SegmentBytes = 400, IndexIntervalBytes = 1, FileDeleteDelayMs = 0, RetentionMs = -1 };
    private static readonly TopicPartition Compacted = new("compacted", 0);
    private static readonly TopicPartition Followed = new("followed", 0);
    private static readonly TopicPartition Recreated = new("recreated", 0);

    private readonly TemporaryDirectory _root = new();
    private readonly ConcurrentQueue<Exception> _failures = new();
    private readonly SortedDictionary<string, string> _acknowledged = [];
    private readonly LogLines _lines = new();
    private int _moves;

    public void Dispose() => _root.Dispose();

    [Fact]
    [Slow]
    public void No_race_takes_a_directory_offline_or_loses_a_record()
    {
        using LogManager manager = Open();
        manager.GetOrCreate(Compacted, Guid.NewGuid(), Small with { CleanupPolicy = CleanupPolicy.Compact, MinCleanableDirtyRatio = 0 });
        manager.GetOrCreate(Followed, Guid.NewGuid(), Small with { RetentionBytes = 1000 });

        RunTogether(
            round => Produce(manager, round),
            round => Follow(manager, round),
            _ => Recreate(manager),
            _ => Array.ForEach([.. manager.Logs], Read),
            _ => manager.CompactNext(new CompactionOptions { KeyTableBytes = 4096, BufferBytes = 1024 }),
            _ => manager.Tick(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()),
            round => Move(manager, new[] { Compacted, Followed, Recreated }[round % 3]));

        Assert.True(_failures.IsEmpty, string.Join('\n', _failures));
        Assert.All(_lines.Lines, static line => Assert.True(line.Exception is null, $"{line}"));
        Assert.NotEqual(0, _moves);
        var followed = LogFixture.ReadAll(manager.Get(Followed)!);
        manager.Shutdown(1);
        using LogManager again = Open();
        Assert.True(again.HadCleanShutdown);
        PartitionLog compacted = again.Get(Compacted)!;
        compacted.UpdateHighWatermark(compacted.LogEndOffset);
        Assert.Equal(_acknowledged, compacted.View());
        Assert.Equal(followed, LogFixture.ReadAll(again.Get(Followed)!));
    }

    private static void Follow(LogManager manager, int epoch)
    {
        PartitionLog log = manager.Get(Followed)!;
        log.Follow(epoch);
        for (int i = 0; i < 8; i++)
        {
            log.AppendAsFollower(Batch.Of(baseOffset: log.LogEndOffset, leaderEpoch: epoch, timestamp: Batch.Time + epoch), epoch);
        }

        log.UpdateHighWatermark(Math.Max(log.HighWatermark, log.LogEndOffset - 4));
        ErrorCode error = epoch % 10 == 0 ? log.TruncateFullyAndStartAt(log.LogEndOffset + 1, epoch) : log.TruncateTo(log.HighWatermark, epoch);
        Assert.False(log.IsFailed, $"{error}");
    }

    private static void Recreate(LogManager manager)
    {
        manager.Delete(Recreated);
        try
        {
            PartitionLog log = manager.GetOrCreate(Recreated, Guid.NewGuid(), Small);
            for (int i = 0; i < 8; i++)
            {
                log.AppendAsLeader(Batch.Of(), 0);
            }
        }
        catch (SlowDiskException)
        {
            // A broker tries again too.
        }
    }

    private static void Read(PartitionLog log)
    {
        for (long offset = Math.Max(log.LogStartOffset, log.LogEndOffset - 30), end = log.LogEndOffset; offset < end; offset++)
        {
            (_, IMemoryOwner<byte>? memory, _) = log.ReadToMemory(offset, 200, minOneMessage: true, long.MaxValue);
            memory?.Dispose();
            log.FetchOffsetByTimestamp(Batch.Time + offset);
        }
    }

    private void Produce(LogManager manager, int round)
    {
        for (int i = 0; i < 8; i++)
        {
            PartitionLog log = manager.Get(Compacted)!;
            (string Key, string Value) record = ($"k{(round + i) % Keys}", $"{round}");
            if (log.AppendAsLeader(KeyedLog.BatchOf(RecordBatchOptions.Default, Batch.Time, record), 0).ErrorCode == ErrorCode.None)
            {
                _acknowledged[record.Key] = record.Value;
                log.UpdateHighWatermark(log.LogEndOffset);
            }
        }
    }

    private void Move(LogManager manager, TopicPartition partition)
    {
        if (manager.Get(partition) is not { } original)
        {
            return;
        }

        try
        {
            PartitionLog copy = manager.Moving.Begin(original, manager.Directories.Single(directory => directory != original.Home));
            original.Relocation.PauseCompaction();
            LogCopy.Next(original, copy, 1000);
            _moves += manager.Moving.TryFinish(original, copy, static () => { }).IsDone ? 1 : 0;
        }
        catch (IOException failure) when (failure is SlowDiskException or FileInUseException || manager.Get(partition) != original)
        {
            // A broker tries again, unless the partition is gone.
        }
    }

    /// <summary>Each thread keeps within two rounds of the slowest, so that all of them overlap until the end.</summary>
    private void RunTogether(params Action<int>[] steps)
    {
        int rounds = Tier.Choose(60, 150, 2000);
        using var barrier = new Barrier(steps.Length);
        Thread[] threads = [.. steps.Select(step => new Thread(() => Repeat(step)) { IsBackground = true })];
        Array.ForEach(threads, static thread => thread.Start());
        Array.ForEach(threads, JoinWhileRoundsAdvance);

        // On a busy machine, all rounds together take many minutes, because each call to the disk gives up the processor.
        void JoinWhileRoundsAdvance(Thread thread)
        {
            for (long phase = barrier.CurrentPhaseNumber; !thread.Join(TimeSpan.FromMinutes(2)); phase = barrier.CurrentPhaseNumber)
            {
                Assert.True(barrier.CurrentPhaseNumber > phase, "The threads have deadlocked.");
            }
        }

        void Repeat(Action<int> step)
        {
            try
            {
                for (int round = 0; round < rounds && _failures.IsEmpty; round += 2)
                {
                    step(round);
                    step(round + 1);
                    barrier.SignalAndWait();
                }
            }
            catch (Exception failure)
            {
                _failures.Enqueue(failure);
            }
            finally
            {
                barrier.RemoveParticipant();
            }
        }
    }

    private LogManager Open()
    {
        // Giving up the processor in the calls to the disk makes races likely on few cores.
        var disk = new FaultyDisk(FileDisk.Instance) { KeepsPower = true, Using = Yield, Syncing = Yield, HasRead = Yield };
        return LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [_root.Combine("a"), _root.Combine("b")],
            Context = new StorageContext(TimeProvider.System, new Random(1))
            {
                Disk = disk,
                Logger = _lines,
                OnDirectoryFailure = (_, failure) => _failures.Enqueue(failure),
            },
            InitialTaskDelayMs = 0,
            RetentionCheckIntervalMs = 0,
            RecoveryCheckpointIntervalMs = 0,
            StartOffsetCheckpointIntervalMs = 0,
        });

        static void Yield(string path) => Thread.Yield();
    }
}
