using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>What compaction does when something goes wrong around it.</summary>
public sealed class CompactionFaultsTests
{
    /// <summary>The flush of a closed segment takes its time, and the power may fail before it.</summary>
    [Fact]
    public void Record_on_the_disk_is_not_replaced_by_one_that_is_not()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        for (int seed = 0; seed < Tier.Choose(40, 200, 200); seed++)
        {
            var disk = new PowerCutDisk(clock);
            PartitionLog log = Open(disk, clock);
            log.Put(Batch.Time, ("a", "1"), ("b", new string('.', 400)));
            log.Roll();
            Assert.Equal(ErrorCode.None, log.Flush());
            log.Put(Batch.Time, ("a", "2"), ("c", new string('.', 400)));
            disk.ChangesLeft = 10 + (seed % 40);
            log.RollAndCompact(Batch.Time);

            PartitionLog next = Open(disk.AfterPowerCut(new Random(seed)), clock);

            next.UpdateHighWatermark(next.LogEndOffset);
            Assert.True(next.View().ContainsKey("a"), $"{seed}");
        }
    }

    [Fact]
    public void Producer_is_known_although_his_last_batch_is_lost()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        var producer = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0 };
        for (int seed = 0; seed < 20; seed++)
        {
            var disk = new PowerCutDisk(clock);
            PartitionLog log = Open(disk, clock);
            log.Add(KeyedLog.BatchOf(producer, Batch.Time, ("a", "1")));
            log.Put(Batch.Time, ("a", "2"));
            log.Roll();
            log.Add(KeyedLog.BatchOf(producer with { BaseSequence = 1 }, Batch.Time, ("b", "1")));
            Assert.True(log.TryCompact(log.Dirty(Batch.Time)!.Value, CompactionOptions.Default, CancellationToken.None));

            PartitionLog next = Open(disk.AfterPowerCut(new Random(seed)), clock);

            Assert.Single(next.ActiveProducers());
        }
    }

    [Fact]
    public void Log_that_was_made_shorter_before_or_meanwhile_is_compacted_the_next_time()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        log.Fill(40);
        log.Roll();
        DirtyRange dirty = log.Dirty(fixture.Now)!.Value;
        log.TruncateTo(25);
        Assert.False(log.TryCompact(dirty, CompactionOptions.Default, CancellationToken.None));

        int calls = 0;
        var options = new CompactionOptions
        {
            OnBytes = (_, _) =>
            {
                if (calls++ == 10)
                {
                    log.TruncateTo(12);
                }
            },
        };
        Assert.False(log.RollAndCompact(fixture.Now, options));

        log.Fill(40);
        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.Equal(7, log.Committed().Count);
    }

    [Fact]
    public void Log_is_not_read_while_there_is_no_room_to_compact_it()
    {
        var disk = new FaultyDisk { Usable = 100 };
        using var fixture = new LogFixture(KeyedLog.Config, disk);
        fixture.Log.Fill(20);
        long bytes = 0;
        CompactionOptions options = CompactionOptions.Default with { OnBytes = (more, _) => bytes += more };

        Assert.False(fixture.Log.RollAndCompact(Batch.Time, options));
        Assert.False(fixture.Log.RollAndCompact(Batch.Time, options));

        Assert.Equal(0, bytes);
        Assert.Single(fixture.Lines.Texts, static line => line.Contains("is not compacted until there is space", StringComparison.Ordinal));
        disk.Usable = 1_000_000;
        Assert.True(fixture.Log.RollAndCompact(Batch.Time, options));
    }

    [Fact]
    public void Log_that_cannot_be_read_does_not_stop_the_cleaner()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(KeyedLog.Config, disk);
        fixture.Log.Fill(40);
        fixture.Log.Roll();
        PartitionLog log = fixture.ReopenAfterCleanStop();
        log.UpdateHighWatermark(log.LogEndOffset);
        disk.Unreadable = true;

        Assert.Null(log.Dirty(fixture.Now));

        Assert.True(log.IsFailed);
    }

    [Fact]
    public void Batch_that_contradicts_itself_is_named_and_does_not_stop_the_cleaner()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        byte[] batch = KeyedLog.BatchOf(RecordBatchOptions.Default, Batch.Time, ("a", "1"), ("b", "1"), ("c", "1"));
        // Its last record has the offset of the one before.
        int size = (batch.Length - RecordBatchHeader.Size) / 3;
        batch[RecordBatchHeader.Size + (2 * size) + 3] = batch[RecordBatchHeader.Size + size + 3];
        RecordBatchStamp.RenewCrc(batch);
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(batch).ErrorCode);
        log.Put(Batch.Time, ("a", "2"));

        Assert.True(log.RollAndCompact(fixture.Now));

        Assert.Null(log.Dirty(fixture.Now));
        Assert.Contains(fixture.Lines.Texts, static line => line.Contains("keeps the faulty batch that ends at offset 2", StringComparison.Ordinal));
    }

    [Fact]
    public void Deletion_is_told_for_ever_where_delete_retention_is_the_longest()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { DeleteRetentionMs = long.MaxValue });
        PartitionLog log = fixture.Log;
        log.Put(Batch.Time, ("a", null));
        for (int i = 0; i < 3; i++)
        {
            log.Put(Batch.Time, ("b", $"{i}"));
            Assert.True(log.RollAndCompact(fixture.Now));
            Assert.Equal((0, "a", null), log.Committed()[0]);
        }
    }

    [Fact]
    public void Run_removes_nothing_after_the_topic_has_stopped_being_compacted()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        log.Fill(20);
        var options = new CompactionOptions { OnBytes = (_, _) => log.UpdateConfig(KeyedLog.Config with { CleanupPolicy = CleanupPolicy.Delete }) };

        Assert.False(log.RollAndCompact(fixture.Now, options));

        Assert.Equal(20, log.Committed().Count);
    }

    /// <summary>Without timestamps it is the time of the last write that counts, and compaction writes again and again.</summary>
    [Fact]
    public void Retention_by_time_does_not_wait_for_compaction()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete, RetentionMs = 3600_000 });
        PartitionLog log = fixture.Log;
        log.Put(-1, ("a", "1"));
        log.Roll();
        string file = Path.Combine(fixture.Path, "00000000000000000000.log");
        File.SetLastWriteTimeUtc(file, DateTimeOffset.FromUnixTimeMilliseconds(fixture.Now - 7200_000).UtcDateTime);
        Assert.True(log.RollAndCompact(fixture.Now));

        Assert.Equal(1, log.DeleteOldSegments(fixture.Now));
    }

    /// <summary>Offsets that were lost are given anew, to records that no compaction has seen.</summary>
    [Fact]
    public void Compaction_begins_anew_where_what_it_had_seen_was_lost()
    {
        using var directory = new TemporaryDirectory();
        using var fixture = new LogFixture();
        var partition = new TopicPartition("t", 0);
        LogManagerOptions options = new() { LogDirectories = [directory.Path], Context = fixture.Context, ConfigOf = static _ => KeyedLog.Config };
        using (LogManager manager = LogManager.Open(options))
        {
            PartitionLog log = manager.GetOrCreate(partition, Guid.Empty, KeyedLog.Config);
            log.Fill(7);
            log.Roll();
            Assert.True(manager.CompactNext(CompactionOptions.Default));
            Assert.Equal(7, log.CleanedUpTo);
        }

        using (var file = new FileStream(directory.Combine("t-0", "00000000000000000000.log"), FileMode.Open))
        {
            file.SetLength(file.Length / 2);
        }

        File.Delete(directory.Combine("recovery-point-offset-checkpoint"));

        using (LogManager manager = LogManager.Open(options))
        {
            PartitionLog log = manager.Get(partition)!;
            Assert.Equal((3, 0), (log.LogEndOffset, log.CleanedUpTo));
            log.Fill(7);
        }

        using LogManager last = LogManager.Open(options);
        Assert.Equal((10, 0), (last.Get(partition)!.LogEndOffset, last.Get(partition)!.CleanedUpTo));
    }

    /// <summary>As long as a start may read from an early snapshot on, the markers behind it must be there.</summary>
    [Fact]
    public void Transaction_does_not_open_again_after_a_kill()
    {
        using var directory = new TemporaryDirectory();
        using var fixture = new LogFixture();
        var partition = new TopicPartition("t", 0);
        LogConfig config = KeyedLog.Config with { DeleteRetentionMs = 0 };
        LogManagerOptions options = new() { LogDirectories = [directory.Path], Context = fixture.Context, ConfigOf = _ => config };
        using (LogManager manager = LogManager.Open(options))
        {
            PartitionLog log = manager.GetOrCreate(partition, Guid.Empty, config);
            log.Put(Batch.Time, ("big", new string('.', 300)));
            log.Add(KeyedLog.BatchOf(new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true }, Batch.Time, ("a", "1")));
            log.Roll();
            manager.CheckpointRecoveryPoints();
            log.Add(Batch.Marker(commit: false, 7, 0), AppendOrigin.Coordinator);
            log.Add(KeyedLog.BatchOf(new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 1 }, Batch.Time, ("big too", new string('.', 300))));
            for (int i = 0; i < 5; i++)
            {
                log.Put(Batch.Time, ("b", $"{i}"));
                log.Roll();
                Assert.True(manager.CompactNext(CompactionOptions.Default));
            }
        }

        using LogManager next = LogManager.Open(options);
        PartitionLog after = next.Get(partition)!;
        after.UpdateHighWatermark(after.LogEndOffset);
        Assert.Equal(after.LogEndOffset, after.LastStableOffset);
    }

    /// <summary>Without a flush in the background.</summary>
    private static PartitionLog Open(PowerCutDisk disk, TimeProvider clock) => PartitionLog.Open(new PartitionLogOptions
    {
        TopicPartition = LogFixture.Partition,
        Directory = "/data/" + LogFixture.Partition,
        Context = new StorageContext(clock, new Random(1)) { Disk = disk, Background = static _ => { } },
        Config = KeyedLog.Config,
    });
}
