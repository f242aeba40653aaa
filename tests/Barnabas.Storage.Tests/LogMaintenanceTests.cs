using Barnabas.Protocol.Errors;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class LogMaintenanceTests : IDisposable
{
    private const long Hour = 3600_000;

    private static readonly Guid TopicId = new("01234567-89ab-cdef-0123-456789abcdef");
    private static readonly LogConfig OneBatchPerSegment = new() { SegmentBytes = Batch.Of(1).Length };

    private readonly TemporaryDirectory _root = new();
    private readonly SteppingClock _clock = new();
    private readonly FaultyDisk _disk = new();
    private readonly LogLines _lines = new();
    private readonly Queue<Action> _background = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public void Step_back_of_the_wall_clock_holds_up_nothing()
    {
        using LogManager manager = Open();
        PartitionLog flushed = Fill(manager, 0, new LogConfig { FlushMs = 1000 });
        PartitionLog trimmed = Fill(manager, 1, OneBatchPerSegment with { RetentionBytes = 0, FileDeleteDelayMs = 1000 });
        Fill(manager, 2, LogConfig.Default);
        manager.Delete(new TopicPartition("t", 2));

        _clock.Wall -= Hour;
        Tick(manager, 60_000);
        _clock.Wall -= Hour;
        Tick(manager, 1000);

        Assert.Equal((3L, 3L), (flushed.RecoveryPoint, trimmed.LogStartOffset));
        Assert.Empty(Directory.GetFiles(trimmed.DirectoryPath, "*.log.deleted"));
        Assert.Empty(Directory.GetDirectories(_root.Path, "*-delete"));
        Assert.True(File.Exists(_root.Combine("recovery-point-offset-checkpoint")));
    }

    [Theory]
    [InlineData(60_000)]
    [InlineData(long.MaxValue)]
    public void Step_forward_of_the_wall_clock_shortens_no_delay(long delay)
    {
        using LogManager manager = Open();
        Tick(manager, 1000);
        Fill(manager, 0, new LogConfig { FileDeleteDelayMs = delay });
        manager.Delete(new TopicPartition("t", 0));

        _clock.Wall += Hour;
        Tick(manager, 1000);

        Assert.Single(Directory.GetDirectories(_root.Path, "*-delete"));
    }

    [Fact]
    public void Age_of_records_goes_by_the_wall_clock()
    {
        using LogManager manager = Open();
        PartitionLog log = Fill(manager, 0, new LogConfig { RetentionMs = Hour });

        _clock.Wall += Hour;
        Tick(manager, 30_000);

        Assert.Equal(3, log.LogStartOffset);
    }

    [Fact]
    public void Leader_skips_expired_records_as_soon_as_it_knows_the_settings()
    {
        using LogManager manager = Open();
        manager.KnowsSettings = static () => false;
        PartitionLog log = Fill(manager, 0, new LogConfig { RetentionMs = Hour });
        Assert.Equal(ErrorCode.None, log.BeginLeaderEpoch(0));
        _clock.Wall += 2 * Hour;
        log.Add(Batch.Of(1, _clock.Wall));

        Tick(manager, 30_000);
        Assert.Equal(0, log.LogStartOffset);

        manager.KnowsSettings = static () => true;
        Tick(manager, 1000);
        Assert.Equal(3, log.LogStartOffset);
    }

    [Fact]
    public void Starts_that_are_due_together_move_in_turns()
    {
        const int Logs = ExpiryRounds.MovesPerSecond + 1;
        using LogManager manager = Open();
        PartitionLog[] logs = [.. Enumerable.Range(0, Logs).Select(i => Fill(manager, i, new LogConfig { RetentionMs = Hour }))];
        _clock.Wall += 2 * Hour;
        foreach (PartitionLog log in logs)
        {
            Assert.Equal(ErrorCode.None, log.BeginLeaderEpoch(0));
            log.Add(Batch.Of(1, _clock.Wall));
        }

        Tick(manager, 30_000);
        Assert.Equal(Logs - 1, logs.Count(static log => log.LogStartOffset == 3));
        Tick(manager, 1000);
        Assert.All(logs, static log => Assert.Equal(3, log.LogStartOffset));
    }

    [Fact]
    public void Logs_that_are_due_together_roll_in_turns()
    {
        const int Logs = PacedRolls.MaxAtOnce + PacedRolls.MaxPerSecond + 1;
        using LogManager manager = Open();
        PartitionLog[] logs = [.. Enumerable.Range(0, Logs).Select(i => Fill(manager, i, new LogConfig { RollsForRetention = true }))];
        _clock.Wall += 48 * Hour;

        Array.ForEach([.. logs, .. logs], log => log.Add(Batch.Of(1, _clock.Wall)));

        Assert.Equal(PacedRolls.MaxAtOnce, Rolled());
        Tick(manager, 1000);
        Assert.Equal(Logs - 1, Rolled());
        Tick(manager, 1000);
        Assert.Equal(Logs, Rolled());

        int Rolled() => logs.Sum(static log => log.SegmentCount - 1);
    }

    [Fact]
    public void Late_records_in_many_logs_cost_few_notes_and_stay_for_their_retention()
    {
        const int Logs = 40;
        const int Seconds = 20;
        const int StepMs = 200;
        using LogManager manager = Open();
        var config = new LogConfig { KeepsLateRecords = true, RetentionMs = 10_000 };
        PartitionLog[] logs = [.. Enumerable.Range(0, Logs).Select(i => Fill(manager, i, config, batches: 0))];
        HashSet<(TopicPartition Partition, long TimeMs)> notes = [];

        for (int step = 0; step < Seconds * 1000 / StepMs; step++)
        {
            foreach (PartitionLog log in logs)
            {
                log.Add(Batch.Of(1, _clock.Wall - Hour));
                long notedMs = log.Arrivals.Last().TimeMs;
                notes.Add((log.TopicPartition, notedMs));
                Assert.InRange(notedMs - _clock.Wall, -config.RetentionMs / 100, PacedNotes.MaxDurationMs);
            }

            Tick(manager, StepMs);
        }

        Assert.InRange(notes.Count, Logs, Logs + PacedNotes.MaxAtOnce + (Seconds * PacedNotes.MaxPerSecond));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Log_that_throws_does_not_starve_the_others_or_the_checkpoints(int bad)
    {
        using LogManager manager = Open();
        PartitionLog[] logs = [.. Enumerable.Range(0, 2).Select(i => Fill(manager, i, OneBatchPerSegment with { RetentionBytes = 0 }))];
        ThrowFor(logs[bad]);

        Tick(manager, 30_000);

        Assert.Equal(3, logs[1 - bad].LogStartOffset);
        Assert.True(File.Exists(_root.Combine("recovery-point-offset-checkpoint")));
        Assert.Contains($"Retention failed for t-{bad} and will be retried", _lines.Texts);
    }

    [Fact]
    public void Background_flush_that_throws_is_logged_and_made_up_for()
    {
        using LogManager manager = Open();
        PartitionLog log = Fill(manager, 0, OneBatchPerSegment);
        ThrowFor(log);

        _background.Dequeue()();
        _disk.Using = null;
        Tick(manager, 1000);
        _background.Dequeue()();

        Assert.Contains(_lines.Texts, static line => line.StartsWith("Flushing t-0 failed", StringComparison.Ordinal));
        Assert.Equal(2, log.RecoveryPoint);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Log_that_throws_does_not_keep_others_from_being_compacted(bool isOutOfMemory)
    {
        LogConfig config = OneBatchPerSegment with { CleanupPolicy = CleanupPolicy.Compact };
        using (LogManager first = Open())
        {
            Fill(first, 0, config);
            Fill(first, 1, config);
            first.Shutdown(1);
        }

        using LogManager manager = Open();
        PartitionLog[] logs = [.. Enumerable.Range(0, 2).Select(i => Fill(manager, i, config, batches: 0))];
        if (isOutOfMemory)
        {
            _disk.Using = static path => _ = Path.GetFileName(Path.GetDirectoryName(path)) == "t-0" && path.EndsWith(".cleaned", StringComparison.Ordinal)
                ? throw new InsufficientMemoryException()
                : 0;
        }
        else
        {
            ThrowFor(logs[0]);
        }

        Assert.True(manager.CompactNext(CompactionOptions.Default, TestContext.Current.CancellationToken));

        Assert.Equal((0L, 2L), (logs[0].CleanedUpTo, logs[1].CleanedUpTo));
        Assert.Contains("Compaction failed for t-0 and will be retried", _lines.Texts);
    }

    [Theory]
    [InlineData(CleanupPolicy.Delete, true)]
    [InlineData(CleanupPolicy.Delete, false)]
    [InlineData(CleanupPolicy.Compact, true)]
    internal void Gap_between_unflushed_segments_is_cut_off_whatever_the_policy(CleanupPolicy policy, bool hasRecoveryPoint)
    {
        using (LogManager first = Open())
        {
            Fill(first, 0, OneBatchPerSegment, batches: 2).Flush();
            first.CheckpointRecoveryPoints();
            Fill(first, 0, OneBatchPerSegment);
        }

        if (!hasRecoveryPoint)
        {
            File.Delete(_root.Combine("recovery-point-offset-checkpoint"));
        }

        SharedFile.WriteAllBytes(_root.Combine("t-0", "00000000000000000002.log"), []);
        using LogManager manager = Open();
        PartitionLog log = Fill(manager, 0, OneBatchPerSegment with { CleanupPolicy = policy }, batches: 0);

        Assert.Equal(2, log.LogEndOffset);
        Assert.Equal(2, Directory.GetFiles(Assert.Single(Directory.GetDirectories(_root.Path, "*-stray")), "*.log").Length);
        Assert.Equal(5, Fill(manager, 0, OneBatchPerSegment).LogEndOffset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Gap_in_a_log_that_was_never_flushed_is_cut_off_even_after_a_stop_without_metadata(bool stops)
    {
        LoseSecondOfThreeSegments();
        if (stops)
        {
            Open().Shutdown(1);
        }

        using LogManager manager = Open();

        Assert.Equal(1, Fill(manager, 0, OneBatchPerSegment, batches: 0).LogEndOffset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Segment_that_was_deleted_whole_is_a_hole(bool isOfOtherSoftware)
    {
        LogManager first = Open();
        Fill(first, 0, OneBatchPerSegment, batches: 5);
        first.Shutdown(1);
        if (isOfOtherSoftware)
        {
            Array.ForEach(Directory.GetFiles(_root.Combine("t-0"), "*.deleted"), File.Delete);
            Open().Shutdown(1);
        }

        Array.ForEach(Directory.GetFiles(_root.Combine("t-0"), $"{2:D20}*"), File.Delete);
        using LogManager manager = Open();

        Assert.Equal([(2L, 3L)], manager.Logs.Single().Damage.HolesAfter(0));
        Assert.Equal((5L, -1L), (manager.Logs.Single().LogEndOffset, manager.PreviousBrokerEpoch));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Segment_that_lost_its_last_batches_leaves_a_hole(int batchesLeft)
    {
        LogManager first = Open();
        for (int i = 0; i < 3; i++)
        {
            Fill(first, 0, new LogConfig { IndexIntervalBytes = 1 }, batches: 3).Roll();
        }

        first.Shutdown(1);
        string segment = _root.Combine("t-0", $"{3:D20}.log");
        byte[] bytes = File.ReadAllBytes(segment);
        File.WriteAllBytes(segment, bytes.AsSpan(0, bytes.Length / 3 * batchesLeft));
        using LogManager manager = Open();

        Assert.Equal([(3L + batchesLeft, 6L)], manager.Logs.Single().Damage.HolesAfter(0));
    }

    [Fact]
    public void Gap_that_a_cut_leaves_between_segments_is_no_hole()
    {
        LogManager first = Open();
        PartitionLog log = Fill(first, 0, OneBatchPerSegment);
        log.AppendAsFollower(Batch.Of(1, baseOffset: 9, leaderEpoch: 0));
        log.TruncateTo(6);
        log.Roll();
        Fill(first, 0, OneBatchPerSegment, batches: 4);
        first.Shutdown(1);

        File.Delete(_root.Combine("t-0", $"{7:D20}.log"));
        using LogManager manager = Open();

        Assert.Equal([(7L, 8L)], manager.Logs.Single().Damage.HolesAfter(0));
    }

    [Fact]
    public void Gap_without_a_note_stays_after_a_second_crash()
    {
        LoseSecondOfThreeSegments();
        Array.ForEach(Directory.GetFiles(_root.Combine("t-0"), "*.deleted"), File.Delete);
        Open().Dispose();

        using LogManager manager = Open();

        Assert.Equal(3, Fill(manager, 0, OneBatchPerSegment, batches: 0).LogEndOffset);
    }

    /// <summary>That start rebuilds an index, so the log does not count as flushed, but it looks for no gaps.</summary>
    [Fact]
    public void Gap_stays_after_a_crash_that_follows_a_clean_start_without_a_recovery_point_and_an_index()
    {
        using (LogManager first = Open())
        {
            Fill(first, 0, OneBatchPerSegment, batches: 3);
            first.Shutdown(1);
        }

        SharedFile.WriteAllBytes(_root.Combine("t-0", "00000000000000000001.log"), []);
        File.Delete(_root.Combine("t-0", "00000000000000000001.index"));
        File.Delete(_root.Combine("recovery-point-offset-checkpoint"));
        using (LogManager second = Open())
        {
            second.CheckpointRecoveryPoints();
        }

        using LogManager manager = Open();

        Assert.Equal(3, Fill(manager, 0, OneBatchPerSegment, batches: 0).LogEndOffset);
    }

    [Fact]
    public void First_roll_of_a_log_with_a_recovery_point_does_not_wait_for_a_checkpoint()
    {
        using LogManager manager = Open();
        PartitionLog log = Fill(manager, 0, LogConfig.Default);
        manager.CheckpointRecoveryPoints();
        var roller = new Thread(() => log.Roll());
        bool hasRolled = false;
        _disk.Using = path =>
        {
            if (path.EndsWith("replication-offset-checkpoint.tmp", StringComparison.Ordinal))
            {
                _disk.Using = null;
                roller.Start();
                hasRolled = roller.Join(TimeSpan.FromSeconds(20));
            }
        };

        manager.CheckpointHighWatermarks();
        roller.Join();

        Assert.True(hasRolled);
        Assert.True(File.Exists(_root.Combine("t-0", "00000000000000000003.log")));
    }

    [Theory]
    [InlineData(CleanupPolicy.Delete)]
    [InlineData(CleanupPolicy.Compact)]
    internal void Creating_writing_and_rolling_a_log_wait_for_no_sync(CleanupPolicy policy)
    {
        using LogManager manager = Open();
        int before = _disk.Flushes;

        PartitionLog log = Fill(manager, 0, OneBatchPerSegment with { CleanupPolicy = policy });

        Assert.Equal((3, before), (log.SegmentCount, _disk.Flushes));
    }

    /// <summary>Apache Kafka starts a follower's segment with the first batch that it gets, so a topic that was once compacted has gaps between segments.</summary>
    [Theory]
    [InlineData(new long[] { 2, 4 }, new long[] { 8, 9 })]
    [InlineData(new long[] { 2, 3 }, new long[] { 7, 9 })]
    public void Gap_beside_other_traces_of_compaction_stays(long[] before, long[] after)
    {
        using (LogManager first = Open())
        {
            PartitionLog log = Fill(first, 0, LogConfig.Default, batches: 2);
            log.Flush();
            first.CheckpointRecoveryPoints();
            log.AppendAsFollower(BatchesAt(before));
        }

        SharedFile.WriteAllBytes(_root.Combine("t-0", $"{after[0]:D20}.log"), BatchesAt(after));
        using LogManager manager = Open();

        Assert.Equal(10, Fill(manager, 0, LogConfig.Default, batches: 0).LogEndOffset);

        static byte[] BatchesAt(long[] offsets) => [.. offsets.SelectMany(static offset => Batch.Of(1, baseOffset: offset, leaderEpoch: 0))];
    }

    [Fact]
    public void Epochs_that_a_clean_stop_has_left_are_checked_again_only_if_they_have_changed()
    {
        using (LogManager first = Open())
        {
            PartitionLog log = Fill(first, 0, OneBatchPerSegment, batches: 0);
            for (int offset = 0; offset < 10; offset++)
            {
                log.AppendAsLeader(Batch.Of(1), leaderEpoch: offset / 2);
            }

            log.BeginLeaderEpoch(5);
            first.Shutdown(1);
        }

        var read = new HashSet<string>();
        _disk.HasRead = name => read.Add(name);
        Open().Shutdown(1);
        Assert.Equal(["00000000000000000009.log"], read.Where(static name => name.EndsWith(".log", StringComparison.Ordinal)));

        File.WriteAllText(_root.Combine("t-0", "leader-epoch-checkpoint"), "0\n5\n0 0\n1 3\n2 4\n3 6\n4 8\n");
        using LogManager manager = Open();
        Assert.Equal(1, manager.Get(new TopicPartition("t", 0))!.Epochs.EpochOf(2));
    }

    [Fact]
    public void Checkpoint_is_written_only_if_an_offset_has_changed_or_its_file_is_gone()
    {
        using LogManager manager = Open();
        string path = _root.Combine("replication-offset-checkpoint");
        int writes = 0;
        _disk.Using = used => writes += used == path + ".tmp" ? 1 : 0;
        Fill(manager, 0, LogConfig.Default);
        manager.CheckpointHighWatermarks();

        writes = 0;
        manager.CheckpointHighWatermarks();
        Assert.Equal(0, writes);

        Fill(manager, 0, LogConfig.Default);
        manager.CheckpointHighWatermarks();
        Assert.Equal("0\n1\nt 0 6\n", File.ReadAllText(path));

        File.Delete(path);
        manager.CheckpointHighWatermarks();
        Assert.Equal("0\n1\nt 0 6\n", File.ReadAllText(path));
    }

    [Fact]
    public void Unchanged_checkpoint_still_notices_a_broken_disk()
    {
        using LogManager manager = Open();
        manager.CheckpointHighWatermarks();

        _disk.Broken = true;
        manager.CheckpointHighWatermarks();

        Assert.False(manager.Directories[0].IsOnline);
    }

    [Fact]
    public void Quiet_logs_cost_a_tick_and_the_cleaner_no_memory()
    {
        using LogManager manager = Open();
        Fill(manager, 0, LogConfig.Default);
        long withOne = AllocatedByTick();

        Enumerable.Range(1, 50).ToList().ForEach(partition => Fill(manager, partition, LogConfig.Default, batches: 0));

        Assert.InRange(AllocatedByTick(), 0, withOne + 100);

        long AllocatedByTick()
        {
            Tick(manager, 1000);
            _background.ToList().ForEach(static work => work());
            Tick(manager, 1000);
            manager.CompactNext(CompactionOptions.Default, TestContext.Current.CancellationToken);
            long before = GC.GetAllocatedBytesForCurrentThread();
            Tick(manager, 1000);
            manager.CompactNext(CompactionOptions.Default, TestContext.Current.CancellationToken);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void Flush_interval_takes_effect_on_a_manager_that_had_nothing_to_do()
    {
        using LogManager manager = Open();
        PartitionLog log = Fill(manager, 0, LogConfig.Default);
        Tick(manager, 1000);

        log.UpdateConfig(new LogConfig { FlushMs = 3000 });
        Tick(manager, 1000);
        Assert.Equal(0, log.RecoveryPoint);
        Tick(manager, 1000);

        Assert.Equal(3, log.RecoveryPoint);
    }

    private static PartitionLog Fill(LogManager manager, int partition, LogConfig config, int batches = 3)
    {
        PartitionLog log = manager.GetOrCreate(new TopicPartition("t", partition), TopicId, config);
        for (int i = 0; i < batches; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        }

        log.UpdateHighWatermark(log.LogEndOffset);
        return log;
    }

    private void ThrowFor(PartitionLog log) =>
        _disk.Using = path => _ = path.StartsWith(log.DirectoryPath, StringComparison.Ordinal) ? throw new InvalidOperationException("Unexpected.") : 0;

    private void LoseSecondOfThreeSegments()
    {
        using (LogManager first = Open())
        {
            Fill(first, 0, OneBatchPerSegment, batches: 3);
        }

        SharedFile.WriteAllBytes(_root.Combine("t-0", "00000000000000000001.log"), []);
    }

    private void Tick(LogManager manager, long afterMs)
    {
        _clock.Elapsed += afterMs;
        _clock.Wall += afterMs;
        manager.Tick(_clock.Wall);
    }

    private LogManager Open() => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [_root.Path],
        ConfigOf = static _ => new LogConfig { CleanupPolicy = CleanupPolicy.Compact },
        Context = new StorageContext(_clock, new Random(7)) { Disk = _disk, Logger = _lines, Background = _background.Enqueue },
        RecoveryThreadsPerDirectory = 1,
    });

    private sealed class SteppingClock : TimeProvider
    {
        public long Wall { get; set; } = Batch.Time;

        public long Elapsed { get; set; }

        public override long TimestampFrequency => 1000;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Wall);

        public override long GetTimestamp() => Elapsed;
    }
}
