using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Copies a log to another log directory, and lets the copy take over.</summary>
public sealed class MovingLogsTests : MoveBench
{
    [Fact]
    public void Copy_takes_over_with_everything_that_was_appended_meanwhile()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 20);
        Assert.Equal(ErrorCode.None, original.DeleteRecords(7));
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        Assert.Matches(@"[/\\]b[/\\]t\.x-y-3\.[0-9a-f]{32}-future$", copy.DirectoryPath);
        Assert.Equal(ErrorCode.None, LogCopy.Next(original, copy, 100).Error);
        Fill(manager, 3);
        var records = LogFixture.ReadAll(original);

        PartitionLog? replaced = null;
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, () => replaced = copy));

        Assert.Same(copy, replaced);
        Assert.Same(copy, manager.Get(Partition));
        Assert.Equal(Root.Combine("b", "t.x-y-3"), copy.DirectoryPath);
        Assert.Equal((7L, 23L, 23L, TopicId), (copy.LogStartOffset, copy.LogEndOffset, copy.HighWatermark, copy.TopicId));
        Assert.Equal(records, LogFixture.ReadAll(copy));
        Assert.Equal(records, LogFixture.ReadAll(original));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, original.AppendAsLeader(Batch.Of(), 0).ErrorCode);
        Assert.Equal(23, copy.AppendAsLeader(Batch.Of(), 0).BaseOffset);
        Assert.Equal(ErrorCode.None, copy.Roll());

        manager.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds() + 60_000);
        Assert.Empty(Directory.GetDirectories(Root.Combine("a")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Hole_outlasts_a_move_and_restarts_until_it_is_cut_off_or_deleted(bool isCut)
    {
        using (LogManager manager = Open())
        {
            string segment = Path.Combine(Fill(manager, 20).DirectoryPath, "00000000000000000000.log");
            manager.Shutdown(1);
            File.WriteAllBytes(segment, File.ReadAllBytes(segment)[..^1]);
            File.Delete(Path.ChangeExtension(segment, "index"));
        }

        using (LogManager manager = Open())
        {
            PartitionLog original = manager.Get(Partition)!;
            PartitionLog copy = manager.Moving.Begin(original, Other(manager));
            Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
        }

        using (LogManager manager = Open())
        {
            PartitionLog log = Fill(manager, 1);
            Assert.Equal((0, true, false), (log.Damage.From, log.Damage.MaySkipHole(0), log.Damage.MaySkipHole(15)));
            Assert.Equal(ErrorCode.None, isCut ? log.TruncateTo(0) : log.DeleteRecords(15));
            Assert.Null(Fill(manager, 20).Damage.From);
            manager.Shutdown(1);
        }

        using LogManager last = Open();
        Assert.Null(last.Get(Partition)!.Damage.From);
    }

    [Fact]
    public void Copy_follows_an_original_that_loses_records_at_both_ends()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 10);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        CopyAll(original, copy);

        original.TruncateTo(6);
        Fill(manager, 8, epoch: 4);
        CopyAll(original, copy);
        Assert.Equal(LogFixture.ReadAll(original), LogFixture.ReadAll(copy));
        Assert.Equal(original.Epochs.Entries.ToArray(), copy.Epochs.Entries.ToArray());

        original.TruncateFullyAndStartAt(50);
        CopyAll(original, copy);
        Assert.Equal((50, 50), (copy.LogStartOffset, copy.LogEndOffset));
    }

    [Fact]
    public void Failed_sync_of_the_target_leaves_one_log_with_the_name()
    {
        using (LogManager manager = Open())
        {
            PartitionLog original = Fill(manager, 5);
            PartitionLog copy = manager.Moving.Begin(original, Other(manager));
            CopyAll(original, copy);
            Disk.Syncing = path => RefuseIf(path == Root.Combine("b") && Directory.Exists(Root.Combine("b", "t.x-y-3")));

            Assert.Equal((ErrorCode.KafkaStorageError, false), manager.Moving.TryFinish(original, copy, static () => { }));
        }

        Disk.Syncing = null;
        using LogManager restarted = Open();
        Assert.Equal((Root.Combine("b", "t.x-y-3"), 5), (restarted.Get(Partition)!.DirectoryPath, restarted.Get(Partition)!.LogEndOffset));
    }

    [Fact]
    public void Original_takes_no_records_if_the_target_fails_after_the_copy_has_got_the_name()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 5);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        Disk.Syncing = path =>
        {
            if (path == Root.Combine("b") && Directory.Exists(Root.Combine("b", "t.x-y-3")))
            {
                manager.OnFailure(path, new IOException("Another log has found the disk broken."));
            }
        };

        Assert.False(manager.Moving.TryFinish(original, copy, static () => { }).IsDone);

        Assert.Equal(ErrorCode.KafkaStorageError, original.AppendAsLeader(Batch.Of(), 0).ErrorCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Copy_claims_to_have_led_only_if_its_rename_has_reported_success(bool reportsFailure)
    {
        using (LogManager manager = Open())
        {
            PartitionLog original = Fill(manager, 5);
            Assert.Equal(ErrorCode.None, original.BeginLeaderEpoch(3));
            PartitionLog copy = manager.Moving.Begin(original, Other(manager));
            Disk.Using = path =>
            {
                if (reportsFailure && path == copy.DirectoryPath && !Directory.Exists(Root.Combine("a", "t.x-y-3")))
                {
                    Directory.Move(path, Root.Combine("b", "t.x-y-3"));
                    throw new IOException("Input/output error", 5);
                }
            };

            Assert.Equal(!reportsFailure, manager.Moving.TryFinish(original, copy, static () => { }).IsDone);
        }

        Disk.Using = null;
        Directory.Delete(Root.Combine("a"), recursive: true);
        using LogManager restarted = Open();
        Assert.Equal(!reportsFailure, restarted.Get(Partition)!.NotedHome.WasMovedIn(3));
    }

    [Fact]
    public void Removal_that_cannot_be_synced_takes_only_its_own_directory_offline()
    {
        using LogManager manager = Open();
        Fill(manager, 1);
        Assert.Equal(ErrorCode.None, manager.Delete(Partition));
        Disk.Syncing = path => RefuseIf(path == Root.Combine("a"));

        Assert.Equal(Root.Combine("b", "t.x-y-3"), manager.GetOrCreate(Partition, TopicId, Config, Other(manager)).DirectoryPath);
        Assert.Equal([false, true], manager.Directories.Select(static directory => directory.IsOnline));
    }

    [Fact]
    public void Start_syncs_the_removal_of_the_original_before_it_finishes_a_move()
    {
        string future;
        using (LogManager manager = Open())
        {
            PartitionLog original = Fill(manager, 5);
            PartitionLog copy = manager.Moving.Begin(original, Other(manager));
            CopyAll(original, copy);
            future = copy.DirectoryPath;
        }

        Directory.Move(Root.Combine("a", "t.x-y-3"), Root.Combine("a", Path.GetFileName(future).Replace("-future", "-delete", StringComparison.Ordinal)));
        bool isSyncedInTime = false;
        Disk.Syncing = path => isSyncedInTime |= path == Root.Combine("a") && Directory.Exists(future);

        using LogManager restarted = Open();

        Assert.Equal((true, Root.Combine("b", "t.x-y-3")), (isSyncedInTime, restarted.Get(Partition)!.DirectoryPath));
    }

    [Fact]
    public void Start_without_the_target_keeps_the_original_of_an_interrupted_move()
    {
        string renamed;
        using (LogManager manager = Open())
        {
            PartitionLog original = Fill(manager, 5);
            PartitionLog copy = manager.Moving.Begin(original, Other(manager));
            CopyAll(original, copy);
            renamed = Root.Combine("a", Path.GetFileName(copy.DirectoryPath).Replace("-future", "-delete", StringComparison.Ordinal));
        }

        Directory.Move(Root.Combine("a", "t.x-y-3"), renamed);
        Directory.Move(Root.Combine("b"), Root.Combine("away"));
        SharedFile.WriteAllBytes(Root.Combine("b"), []);
        using (LogManager manager = Open())
        {
            manager.Tick(Batch.Time);
            Assert.Equal((false, true), (Other(manager).IsOnline, Directory.Exists(renamed)));
        }

        File.Delete(Root.Combine("b"));
        Directory.Move(Root.Combine("away"), Root.Combine("b"));
        using LogManager repaired = Open();
        repaired.Tick(Batch.Time);

        Assert.Equal((5, false), (repaired.Get(Partition)!.LogEndOffset, Directory.Exists(renamed)));
    }

    [Fact]
    public void Copy_drops_its_records_in_a_gap_with_which_the_original_started_over()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 8, epoch: 6);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        CopyAll(original, copy);
        using var afterGap = new RecordBatchBuilder(new() { BaseOffset = 20, PartitionLeaderEpoch = 10 });
        afterGap.Append(Batch.Time, "key"u8.ToArray(), "value"u8.ToArray());

        Assert.Equal(ErrorCode.None, original.TruncateFullyAndStartAt(5));
        Assert.Equal(ErrorCode.None, original.AppendAsFollower(afterGap.ToArray()).ErrorCode);
        CopyAll(original, copy);

        Assert.Equal(LogFixture.ReadAll(original), LogFixture.ReadAll(copy));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Copy_forgets_the_transactions_of_an_original_that_started_over(int records)
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 0);
        using var open = new RecordBatchBuilder(new() { PartitionLeaderEpoch = 3, ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        open.Append(Batch.Time, null, new byte[5]);
        Assert.Equal(ErrorCode.None, original.AppendAsFollower(open.ToArray()).ErrorCode);
        Fill(manager, records - 1, epoch: 3);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        CopyAll(original, copy);

        original.TruncateFullyAndStartAt(1);
        Fill(manager, 4, epoch: 4);
        CopyAll(original, copy);

        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
        Assert.Equal((1, 5, 5), (copy.LogStartOffset, copy.LogEndOffset, copy.LastStableOffset));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Move_goes_on_after_a_restart(bool isClean)
    {
        LogManager manager = Open();
        PartitionLog original = Fill(manager, 10);
        LogCopy.Next(original, manager.Moving.Begin(original, Other(manager)), 300);
        if (isClean)
        {
            manager.Shutdown(1);
        }

        manager.Dispose();

        using LogManager again = Open();
        original = again.Get(Partition)!;
        PartitionLog copy = again.Moving.Find(Partition)!;
        Assert.InRange(copy.LogEndOffset, 1, 9);
        Assert.Equal(Root.Combine("a", "t.x-y-3"), original.DirectoryPath);
        Assert.Equal((ErrorCode.None, true), again.Moving.TryFinish(original, copy, static () => { }));
        Assert.Equal(10, again.Get(Partition)!.LogEndOffset);
    }

    [Fact]
    public void Cancelled_move_leaves_nothing()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 10);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));

        manager.Moving.Cancel(Partition);

        Assert.Equal(ErrorCode.UnknownTopicOrPartition, manager.Moving.TryFinish(original, copy, static () => { }).Error);
        Assert.EndsWith("-delete", Assert.Single(Directory.GetDirectories(Root.Combine("b"))));
        manager.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds() + 60_000);
        Assert.Empty(Directory.GetDirectories(Root.Combine("b")));
        Assert.Equal(10, Fill(manager, 0).LogEndOffset);
    }

    [Fact]
    public void Full_target_leaves_the_original_in_use()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 10);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        Disk.Free = 50;

        Assert.Equal((ErrorCode.KafkaStorageError, false), manager.Moving.TryFinish(original, copy, static () => { }));

        Disk.Free = long.MaxValue;
        Fill(manager, 1);
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
        Assert.Equal(11, manager.Get(Partition)!.LogEndOffset);
    }

    [Fact]
    public void Move_waits_until_its_guard_has_room()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 10);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        Disk.CreatingDirectory = static path => RefuseIf(path.Contains(MoveGuards.Prefix, StringComparison.Ordinal));

        Assert.Throws<IOException>(() => manager.Moving.TryFinish(original, copy, static () => { }));
        Assert.Same(original, manager.Get(Partition));

        Disk.CreatingDirectory = null;
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
    }

    /// <summary>The original goes on without the copy, which must not take its place if its disk fails later.</summary>
    [Fact]
    public void Copy_with_a_gap_between_sealed_segments_keeps_all_its_records_if_the_original_is_gone()
    {
        LeaveCopyWithGap(isSealed: true);
        Directory.Delete(Root.Combine("a"), recursive: true);

        using LogManager manager = Open();

        Assert.Equal(20, manager.GetOrCreate(Partition, TopicId, Config with { CleanupPolicy = CleanupPolicy.Compact }, Other(manager)).LogEndOffset);
    }

    [Fact]
    public void Copy_that_takes_over_is_cut_at_a_gap_that_compaction_does_not_explain()
    {
        LeaveCopyWithGap();
        Directory.Delete(Root.Combine("a"), recursive: true);

        using LogManager manager = Open();

        PartitionLog log = manager.GetOrCreate(Partition, TopicId, Config, Other(manager));
        Assert.InRange(log.LogEndOffset, 1, 19);
        Assert.Equal(Enumerable.Range(0, (int)log.LogEndOffset), LogFixture.ReadAll(log).Select(static record => (int)record.Offset));
    }

    [Fact]
    public void Gap_in_a_copy_is_filled_from_the_original()
    {
        LeaveCopyWithGap();
        using LogManager manager = Open();
        (PartitionLog original, PartitionLog copy) = (manager.Get(Partition)!, manager.Moving.Find(Partition)!);

        CopyAll(original, copy);

        Assert.Equal(LogFixture.ReadAll(original), LogFixture.ReadAll(copy));
    }

    /// <summary>Kills the broker when the copy is complete, and empties its second segment, as compaction or a loss of power may.</summary>
    private void LeaveCopyWithGap(bool isSealed = false)
    {
        string path;
        using (LogManager manager = isSealed ? Open() : Open(background: static _ => { }))
        {
            PartitionLog original = Fill(manager, 20);
            PartitionLog copy = manager.Moving.Begin(original, Other(manager));
            CopyAll(original, copy);
            path = copy.DirectoryPath;
        }

        SharedFile.WriteAllBytes(Directory.GetFiles(path, "*.log").Order(StringComparer.Ordinal).ElementAt(1), []);
    }
}
