using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class DiskFailureTests
{
    [Fact]
    public void Full_disk_refuses_appends_serves_reads_and_recovers()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3);
        int size = Batch.Of(2).Length;

        for (int free = 0; free < size; free += 7)
        {
            disk.Free = free;
            Assert.Equal(ErrorCode.KafkaStorageError, fixture.Append(Batch.Of(2)).ErrorCode);
            Assert.Equal(3, fixture.Log.LogEndOffset);
            Assert.Equal(new FileInfo(Path.Combine(fixture.Path, "00000000000000000000.log")).Length, fixture.Log.ActiveSegmentSize);
            Assert.Equal(3, LogFixture.ReadAll(fixture.Log).Count);
        }

        disk.Free = long.MaxValue;
        Assert.Equal(3, fixture.Add(2).BaseOffset);
        Assert.False(fixture.Log.IsFailed);
        Assert.Empty(fixture.FailedDirectories);
        Assert.Equal(5, LogFixture.ReadAll(fixture.ReopenAfterCleanStop()).Count);
    }

    [Fact]
    public void Log_that_was_closed_without_a_flush_does_not_call_its_records_flushed()
    {
        using var fixture = new LogFixture();
        fixture.Add(3);
        fixture.Log.CloseHandles();

        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.Flush());
    }

    [Fact]
    public void Empty_log_whose_files_were_lost_opens_on_a_full_disk()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Log.CloseHandles();
        Array.ForEach(Directory.GetFiles(fixture.Path), File.Delete);
        disk.Free = 0;

        PartitionLog log = fixture.Open(clean: false);

        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(Batch.Of(2), leaderEpoch: 0).ErrorCode);
        disk.Free = long.MaxValue;
        Assert.Equal(0, log.AppendAsLeader(Batch.Of(2), leaderEpoch: 0).BaseOffset);
        Assert.Equal(ErrorCode.None, log.Close());
        Assert.Empty(fixture.FailedDirectories);
        PartitionLog reopened = fixture.Open(clean: true);
        Assert.Equal(2, LogFixture.ReadAll(reopened).Count);
        reopened.CloseHandles();
    }

    [Fact]
    public void Log_that_has_lost_all_records_after_its_start_opens_on_a_full_disk()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3);
        fixture.Log.CloseHandles();
        disk.Free = 0;

        fixture.Open(clean: false, logStartOffset: 7).CloseHandles();
        PartitionLog log = fixture.Open(clean: false, logStartOffset: 7);

        Assert.Equal((7, 7, 7), (log.LogStartOffset, log.LogEndOffset, log.StartToCheckpoint));
        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(Batch.Of(2), leaderEpoch: 0).ErrorCode);
        disk.Free = long.MaxValue;
        Assert.Equal(7, log.AppendAsLeader(Batch.Of(2), leaderEpoch: 0).BaseOffset);
        Assert.Equal(ErrorCode.None, log.Close());
        Assert.Empty(fixture.FailedDirectories);
        PartitionLog reopened = fixture.Open(clean: true, logStartOffset: 7);
        Assert.Equal([7, 8], LogFixture.ReadAll(reopened).Select(static record => record.Offset));
        reopened.CloseHandles();
    }

    [Theory]
    [InlineData(".index", false)]
    [InlineData(".index", true)]
    [InlineData(".txnindex", false)]
    [InlineData(".txnindex", true)]
    public void Indexes_that_are_rebuilt_on_a_full_disk_are_complete_after_the_next_start(string damaged, bool stopsCleanly)
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Append(Batch.Of(2, producerId: 1, epoch: 0, sequence: 0, transactional: true));
        fixture.Append(Batch.Marker(commit: false, 1, 0), origin: AppendOrigin.Coordinator);
        fixture.Log.Roll();
        fixture.Add();
        Assert.Equal(ErrorCode.None, fixture.Log.Close());
        string path = Path.Combine(fixture.Path, "00000000000000000000" + damaged);
        File.Delete(path);
        if (damaged == ".txnindex")
        {
            File.WriteAllBytes(path, [0]);
        }

        disk.Free = 0;
        PartitionLog log = fixture.Open(clean: true, recoveryPoint: 4);
        AssertIndexed(log);
        disk.Free = long.MaxValue;
        Assert.Equal(ErrorCode.None, stopsCleanly ? log.Close() : ErrorCode.None);
        log.CloseHandles();

        log = fixture.Open(stopsCleanly, recoveryPoint: 4);
        AssertIndexed(log);
        log.CloseHandles();

        static void AssertIndexed(PartitionLog log)
        {
            using var records = log.Read(0, 1 << 20, true, long.MaxValue).Records!;
            Assert.Equal(0, Assert.Single(log.AbortedTransactions(0, records)!).FirstOffset);
            Assert.Equal(0, log.FetchOffsetByTimestamp(Batch.Time).Offset);
        }
    }

    [Fact]
    public void Aborted_transaction_is_found_although_its_index_cannot_be_created()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Append(Batch.Of(2, producerId: 1, epoch: 0, sequence: 0, transactional: true));
        using var records = fixture.Log.Read(0, 1 << 20, true, long.MaxValue).Records!;
        disk.MayBeOpen = 0;

        Assert.Equal(ErrorCode.None, fixture.Append(Batch.Marker(commit: false, 1, 0), origin: AppendOrigin.Coordinator).ErrorCode);

        Assert.Equal(0, Assert.Single(fixture.Log.AbortedTransactions(0, records)!).FirstOffset);
        disk.MayBeOpen = int.MaxValue;
    }

    [Fact]
    public void Index_of_aborted_transactions_that_cannot_be_opened_is_a_storage_error()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Append(Batch.Of(2, producerId: 1, epoch: 0, sequence: 0, transactional: true));
        fixture.Append(Batch.Marker(commit: false, 1, 0), origin: AppendOrigin.Coordinator);
        PartitionLog log = fixture.ReopenAfterCleanStop();
        using var records = log.Read(0, 1 << 20, true, long.MaxValue).Records!;
        disk.MayBeOpen = 0;

        Assert.Equal(ErrorCode.KafkaStorageError, log.ReadAbortedTransactions(0, records, out _));

        disk.MayBeOpen = int.MaxValue;
        Assert.Equal(ErrorCode.None, log.ReadAbortedTransactions(0, records, out var aborted));
        Assert.Equal(0, Assert.Single(aborted!).FirstOffset);
    }

    [Fact]
    public void Records_can_be_deleted_on_a_full_disk()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3, leaderEpoch: 1);
        fixture.Add(3, leaderEpoch: 2);
        disk.Free = 0;

        Assert.Equal(ErrorCode.None, fixture.Log.DeleteRecords(4));

        Assert.Equal(4, fixture.Log.LogStartOffset);
        Assert.Equal(2, fixture.Log.Epochs.EpochOf(4));
        disk.Free = long.MaxValue;
        Assert.Equal([(4, "v1"), (5, "v2")], LogFixture.ReadAll(fixture.ReopenAfterCleanStop()));
    }

    [Fact]
    public void Log_that_starts_over_on_a_full_disk_does_not_claim_the_records_that_it_has_deleted()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3, leaderEpoch: 1);
        disk.Using = path => disk.Free = path.EndsWith("10.log", StringComparison.Ordinal) ? 0 : disk.Free;

        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.TruncateFullyAndStartAt(10));
        disk.Using = null;

        Assert.Equal((10, 10, -1), (fixture.Log.LogStartOffset, fixture.Log.LogEndOffset, fixture.Log.Epochs.LatestEpoch));
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Append(Batch.Of(1)).ErrorCode);
        disk.Free = long.MaxValue;
        Assert.Equal(10, fixture.Add(2, leaderEpoch: 2).BaseOffset);
        Assert.False(fixture.Log.IsFailed);
        Assert.Equal([(10, "v0"), (11, "v1")], LogFixture.ReadAll(fixture.ReopenAfterCleanStop()));
    }

    [Fact]
    public void Full_disk_is_told_once_until_the_log_moves_on()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        disk.Free = 0;
        int Told() => fixture.Lines.Texts.Count(static line => line.Contains("the disk is full", StringComparison.Ordinal));

        fixture.Append(Batch.Of(1));
        fixture.Append(Batch.Of(1));
        Assert.Equal(1, Told());

        disk.Free = long.MaxValue;
        fixture.Add(1);
        disk.Free = 0;
        fixture.Append(Batch.Of(1));
        fixture.Append(Batch.Of(1));
        Assert.Equal(2, Told());
    }

    [Fact]
    public void Idempotent_batch_that_met_a_full_disk_can_be_sent_again()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Append(Batch.Of(1, producerId: 1, epoch: 0, sequence: 0));
        disk.Free = 20;
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Append(Batch.Of(1, producerId: 1, epoch: 0, sequence: 1)).ErrorCode);

        disk.Free = long.MaxValue;
        AppendResult again = fixture.Append(Batch.Of(1, producerId: 1, epoch: 0, sequence: 1));

        Assert.Equal((ErrorCode.None, false, 1L), (again.ErrorCode, again.IsDuplicate, again.BaseOffset));
    }

    [Fact]
    public void Disk_that_fills_at_any_byte_while_rolling_loses_nothing()
    {
        for (int free = 0; free < 700; free += Tier.Choose(41, 13, 13))
        {
            var disk = new FaultyDisk();
            using var fixture = new LogFixture(new LogConfig { SegmentBytes = 300, IndexIntervalBytes = 0 }, disk);
            fixture.Add(1);
            disk.Free = free;
            var acknowledged = new List<long>();
            for (int i = 0; i < 6; i++)
            {
                AppendResult result = fixture.Append(Batch.Of(1, Batch.Time + i, producerId: 7, epoch: 0, sequence: acknowledged.Count), leaderEpoch: i / 2);
                if (result.ErrorCode == ErrorCode.None)
                {
                    acknowledged.Add(result.BaseOffset);
                }
            }

            PartitionLog killed = fixture.OpenAfterKill();
            Assert.Equal(acknowledged.Count + 1, LogFixture.ReadAll(killed).Count);
            killed.CloseHandles();

            disk.Free = long.MaxValue;
            fixture.Add(1, Batch.Time + 100, leaderEpoch: 9);
            Assert.Equal(acknowledged.Count + 2, LogFixture.ReadAll(fixture.ReopenAfterCleanStop()).Count);
        }
    }

    [Fact]
    public void Broken_disk_ends_the_log_and_tells_the_directory()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3);

        disk.Broken = true;
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Append(Batch.Of(1)).ErrorCode);
        disk.Broken = false;

        Assert.True(fixture.Log.IsFailed);
        Assert.Equal([fixture.Root], fixture.FailedDirectories);
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Append(Batch.Of(1)).ErrorCode);
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.Read(0, 100, true, long.MaxValue).ErrorCode);
        Assert.NotEqual(ErrorCode.None, fixture.Log.Close());
    }

    [Fact]
    public void Unreadable_disk_is_found_by_a_read()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3);

        disk.Unreadable = true;

        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.Read(0, 100, true, long.MaxValue).ErrorCode);
        Assert.Equal([fixture.Root], fixture.FailedDirectories);
    }

    [Fact]
    public void Unreadable_records_behind_a_readable_header_are_a_failed_disk()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3);
        using var records = fixture.Log.Read(0, 100, true, long.MaxValue).Records!;

        disk.Unreadable = true;

        Assert.Throws<IOException>(() => records.Read(0, new byte[records.Length]));
        Assert.Equal([fixture.Root], fixture.FailedDirectories);
    }

    [Fact]
    public void Disk_that_is_full_only_at_the_fsync_has_failed()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3);

        // The next fsync would succeed, without the bytes that this one could not write.
        disk.FullAtFlush = true;

        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.Flush());
        Assert.Equal((0, true), (fixture.Log.RecoveryPoint, fixture.Log.IsFailed));
        Assert.Equal([fixture.Root], fixture.FailedDirectories);
    }

    [Fact]
    public void Index_that_retention_cannot_read_is_a_failed_disk()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = 300, RetentionMs = 1000 }, disk);
        for (int i = 0; i < 5; i++)
        {
            fixture.Add(1);
        }

        fixture.ReopenAfterCleanStop();
        fixture.Log.UpdateHighWatermark(5);
        disk.Unreadable = true;

        Assert.Equal(0, fixture.Log.DeleteOldSegments(fixture.Now + 10_000));
        Assert.Equal([fixture.Root], fixture.FailedDirectories);
    }

    [Fact]
    public void Failed_fsync_does_not_move_the_recovery_point()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(3);

        disk.Broken = true;

        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.Flush());
        Assert.Equal(0, fixture.Log.RecoveryPoint);
        Assert.True(fixture.Log.IsFailed);
    }
}
