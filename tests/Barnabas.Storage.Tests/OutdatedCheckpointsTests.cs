using Barnabas.Protocol.Errors;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

/// <summary>An entry of a checkpoint must not apply to records that came after those that it was written for.</summary>
public sealed class OutdatedCheckpointsTests : IDisposable
{
    private static readonly TopicPartition Partition = new("t", 0);

    private readonly FaultyDisk _disk = new() { KeepsPower = true };
    private readonly TemporaryDirectory _root = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));

    public void Dispose() => _root.Dispose();

    [Fact]
    public void Key_that_is_deleted_after_a_truncation_stays_deleted()
    {
        using (LogManager manager = Open())
        {
            PartitionLog log = Fill(manager, 7);
            log.Roll();
            Assert.True(manager.CompactNext(CompactionOptions.Default));
            log.TruncateTo(3);
            log.Put(Batch.Time, ("k0", null));
            Array.ForEach(["x", "y", "z"], key => log.Put(Batch.Time, (key, "1")));
            manager.Shutdown(1);
        }

        using LogManager again = Open();
        PartitionLog reopened = again.Get(Partition)!;
        for (int round = 0; round < 2; round++)
        {
            reopened.Put(Batch.Time, ("x", "2"));
            Assert.True(reopened.RollAndCompact(Batch.Time));
            _clock.Advance(TimeSpan.FromHours(2));
        }

        Assert.Equal(["k1", "k2", "x", "y", "z"], reopened.View().Keys);
    }

    [Fact]
    public void Checkpoint_that_found_the_disk_full_is_rewritten_later()
    {
        using LogManager manager = Open();
        PartitionLog log = Fill(manager, 7);
        log.Roll();
        Assert.True(manager.CompactNext(CompactionOptions.Default));
        _disk.Using = static path =>
        {
            if (path.Contains("cleaner-offset-checkpoint", StringComparison.Ordinal))
            {
                throw FaultyDisk.Full();
            }
        };
        log.TruncateTo(3);
        Assert.Contains("t 0 7", File.ReadAllText(_root.Combine("a", "cleaner-offset-checkpoint")));

        _disk.Using = null;
        manager.Tick(Batch.Time);

        Assert.DoesNotContain("t 0 7", File.ReadAllText(_root.Combine("a", "cleaner-offset-checkpoint")));
    }

    [Fact]
    public void Cleaner_offset_beyond_the_end_does_not_count_when_the_log_has_grown()
    {
        using (LogManager manager = Open())
        {
            Fill(manager, 3);
            manager.Shutdown(1);
        }

        File.WriteAllText(_root.Combine("a", "cleaner-offset-checkpoint"), "0\n1\nt 0 5\n");
        using (LogManager manager = Open())
        {
            Fill(manager, 7);
            manager.Shutdown(1);
        }

        using LogManager again = Open();
        Assert.Equal(0, again.Get(Partition)!.CleanedUpTo);
    }

    [Fact]
    public void Log_that_starts_over_below_its_old_start_keeps_its_records_after_a_kill()
    {
        using (LogManager manager = Open())
        {
            PartitionLog log = FillAndDeleteMost(manager);
            log.TruncateFullyAndStartAt(0);
            log.Fill(3);
        }

        using LogManager again = Open();
        Assert.Equal(3, LogFixture.ReadAll(again.Get(Partition)!).Count);
    }

    [Fact]
    public void Log_that_starts_over_below_its_old_start_keeps_its_records_although_the_checkpoint_cannot_be_written()
    {
        using (LogManager manager = Open())
        {
            PartitionLog log = FillAndDeleteMost(manager);
            _disk.Using = FaultyDisk.RefuseCheckpoints;
            log.TruncateFullyAndStartAt(0);
            manager.Tick(Batch.Time);
            log.Fill(3);
        }

        using LogManager again = Open();
        Assert.Equal(3, LogFixture.ReadAll(again.Get(Partition)!).Count);
    }

    [Fact]
    public void Log_that_has_lost_committed_records_does_not_commit_others_although_the_checkpoint_cannot_be_written()
    {
        using (LogManager manager = Open())
        {
            Fill(manager, 5).UpdateHighWatermark(5);
            manager.CheckpointHighWatermarks();
        }

        File.WriteAllBytes(_root.Combine("a", "t-0", "00000000000000000000.log"), []);
        _disk.Using = FaultyDisk.RefuseCheckpoints;
        using (LogManager recovered = Open())
        {
            recovered.Tick(Batch.Time);
            recovered.Get(Partition)!.Fill(5);
        }

        using LogManager again = Open();
        Assert.Equal((5, 0), (again.Get(Partition)!.LogEndOffset, again.HighWatermarks.GetValueOrDefault(Partition)));
    }

    [Theory]
    [InlineData("cleaner-offset-checkpoint", true)]
    [InlineData("cleaner-offset-checkpoint", false)]
    [InlineData("replication-offset-checkpoint", true)]
    [InlineData("recovery-point-offset-checkpoint", true)]
    public void Entry_beyond_the_end_is_void_until_it_can_be_rewritten(string checkpoint, bool isClean)
    {
        using (LogManager manager = Open())
        {
            Fill(manager, 3);
            if (isClean)
            {
                manager.Shutdown(1);
            }
        }

        File.WriteAllText(_root.Combine("a", checkpoint), "0\n1\nt 0 5\n");
        _disk.Using = FaultyDisk.RefuseCheckpoints;
        using (LogManager grown = Open())
        {
            Fill(grown, 7);
            grown.Tick(Batch.Time);
        }

        _disk.Using = null;
        using LogManager again = Open();
        PartitionLog log = again.Get(Partition)!;
        Assert.All([log.CleanedUpTo, log.RecoveryPoint, again.HighWatermarks.GetValueOrDefault(Partition)], static offset => Assert.InRange(offset, 0, 3));

        again.Tick(Batch.Time);

        Assert.DoesNotContain("t 0 5", File.ReadAllText(_root.Combine("a", checkpoint)));
        Assert.All(Directory.GetFiles(log.DirectoryPath, "*.deleted"), static path => Assert.Matches(@"\.(chain-.*|below)\.deleted$", path));
    }

    [Fact]
    public void Log_that_moves_to_the_directory_of_a_deleted_namesake_keeps_its_records_after_a_kill()
    {
        using (LogManager manager = Open())
        {
            FillAndDeleteMost(manager);
            manager.Delete(Partition);
            PartitionLog original = Fill(manager, 3, directory: 1);
            PartitionLog copy = manager.Moving.Begin(original, manager.Directories[0]);
            LogCopy.Next(original, copy, 1000);
            Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
        }

        using LogManager again = Open();
        Assert.Equal(3, LogFixture.ReadAll(again.Get(Partition)!).Count);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 2)]
    public void High_watermark_does_not_cover_the_records_that_replace_committed_ones(bool isTruncated, long committed)
    {
        using (LogManager manager = Open())
        {
            PartitionLog log = Fill(manager, 5);
            log.UpdateHighWatermark(5);
            manager.CheckpointHighWatermarks();

            Assert.Equal(ErrorCode.None, isTruncated ? log.TruncateTo(2) : manager.Delete(Partition));
            Fill(manager, 5).Flush();
        }

        using LogManager again = Open();
        Assert.Equal(committed, again.HighWatermarks.GetValueOrDefault(Partition));
    }

    [Fact]
    public void High_watermark_does_not_cover_the_records_that_replace_lost_ones()
    {
        string segment;
        using (LogManager manager = Open())
        {
            PartitionLog log = Fill(manager, 5);
            log.UpdateHighWatermark(5);
            manager.CheckpointHighWatermarks();
            segment = Path.Combine(log.DirectoryPath, "00000000000000000000.log");
        }

        File.WriteAllBytes(segment, []);
        using (LogManager recovered = Open())
        {
            Fill(recovered, 5).Flush();
        }

        using LogManager again = Open();
        Assert.Equal((5, 0), (again.Get(Partition)!.LogEndOffset, again.HighWatermarks.GetValueOrDefault(Partition)));
    }

    [Fact]
    public void High_watermark_in_the_directory_that_a_log_has_left_does_not_count()
    {
        using (LogManager manager = Open())
        {
            PartitionLog original = Fill(manager, 5);
            manager.CheckpointHighWatermarks();
            PartitionLog copy = manager.Moving.Begin(original, manager.Directories[1]);
            Assert.True(manager.Moving.TryFinish(original, copy, static () => { }).IsDone);
            copy.TruncateTo(2);
            copy.Fill(5);
        }

        using LogManager again = Open();
        Assert.Equal(2, again.HighWatermarks[Partition]);
    }

    /// <summary>A replica is opened again after its disk has stalled.</summary>
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    public void High_watermark_of_the_last_run_does_not_commit_later_records(bool isRecreated, long committed)
    {
        using (LogManager manager = Open())
        {
            Fill(manager, 5).UpdateHighWatermark(5);
            manager.Shutdown(1);
        }

        using LogManager again = Open();
        PartitionLog loaded = again.Get(Partition)!;
        loaded.RestoreHighWatermark();
        Assert.Equal(5, loaded.HighWatermark);
        Assert.Equal(ErrorCode.None, isRecreated ? again.Delete(Partition) : loaded.TruncateTo(2));
        PartitionLog log = Fill(again, 6);
        log.UpdateHighWatermark(committed);

        log.RestoreHighWatermark();

        Assert.Equal(committed, log.HighWatermark);
    }

    [Fact]
    public void High_watermark_does_not_let_the_brokers_defaults_compact_an_unassigned_log()
    {
        using LogManager manager = Open();
        PartitionLog log = Fill(manager, 7);
        log.Roll();

        log.UpdateConfig(KeyedLog.Config with { IsProvisional = true });
        Assert.False(manager.CompactNext(CompactionOptions.Default));
        log.UpdateConfig(KeyedLog.Config);
        Assert.True(manager.CompactNext(CompactionOptions.Default));
    }

    private static PartitionLog FillAndDeleteMost(LogManager manager)
    {
        PartitionLog log = Fill(manager, 10);
        log.DeleteRecords(9);
        manager.CheckpointLogStartOffsets();
        return log;
    }

    private static PartitionLog Fill(LogManager manager, int records, int directory = 0)
    {
        PartitionLog log = manager.GetOrCreate(Partition, Guid.Empty, KeyedLog.Config, manager.Directories[directory]);
        log.Fill(records);
        return log;
    }

    private LogManager Open() => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [_root.Combine("a"), _root.Combine("b")],
        ConfigOf = static _ => KeyedLog.Config,
        Context = new StorageContext(_clock, new Random(7)) { Disk = _disk, Background = static work => work() },
    });
}
