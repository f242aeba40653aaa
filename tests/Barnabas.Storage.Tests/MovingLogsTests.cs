using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

public sealed class MovingLogsTests : IDisposable
{
    private static readonly TopicPartition Partition = new("t.x-y", 3);
    private static readonly Guid TopicId = new("01234567-89ab-cdef-0123-456789abcdef");
    private static readonly LogConfig Config = new() { SegmentBytes = 400, IndexIntervalBytes = 0 };

    private readonly TemporaryDirectory _root = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
    private readonly FaultyDisk _disk = new();

    public void Dispose() => _root.Dispose();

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
        Assert.Equal(_root.Combine("b", "t.x-y-3"), copy.DirectoryPath);
        Assert.Equal((7L, 23L, 23L, TopicId), (copy.LogStartOffset, copy.LogEndOffset, copy.HighWatermark, copy.TopicId));
        Assert.Equal(records, LogFixture.ReadAll(copy));
        Assert.Equal(records, LogFixture.ReadAll(original));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, original.AppendAsLeader(Batch.Of(), 0).ErrorCode);
        Assert.Equal(23, copy.AppendAsLeader(Batch.Of(), 0).BaseOffset);
        Assert.Equal(ErrorCode.None, copy.Roll());

        manager.Tick(_clock.GetUtcNow().ToUnixTimeMilliseconds() + 60_000);
        Assert.Empty(Directory.GetDirectories(_root.Combine("a")));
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
            _disk.Syncing = path => RefuseIf(path == _root.Combine("b") && Directory.Exists(_root.Combine("b", "t.x-y-3")));

            Assert.Equal((ErrorCode.KafkaStorageError, false), manager.Moving.TryFinish(original, copy, static () => { }));
        }

        _disk.Syncing = null;
        using LogManager restarted = Open();
        Assert.Equal((_root.Combine("b", "t.x-y-3"), 5), (restarted.Get(Partition)!.DirectoryPath, restarted.Get(Partition)!.LogEndOffset));
    }

    [Fact]
    public void Removal_that_cannot_be_synced_takes_only_its_own_directory_offline()
    {
        using LogManager manager = Open();
        Fill(manager, 1);
        Assert.Equal(ErrorCode.None, manager.Delete(Partition));
        _disk.Syncing = path => RefuseIf(path == _root.Combine("a"));

        Assert.Equal(_root.Combine("b", "t.x-y-3"), manager.GetOrCreate(Partition, TopicId, Config, Other(manager)).DirectoryPath);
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

        Directory.Move(_root.Combine("a", "t.x-y-3"), _root.Combine("a", Path.GetFileName(future).Replace("-future", "-delete", StringComparison.Ordinal)));
        bool isSyncedInTime = false;
        _disk.Syncing = path => isSyncedInTime |= path == _root.Combine("a") && Directory.Exists(future);

        using LogManager restarted = Open();

        Assert.Equal((true, _root.Combine("b", "t.x-y-3")), (isSyncedInTime, restarted.Get(Partition)!.DirectoryPath));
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
            renamed = _root.Combine("a", Path.GetFileName(copy.DirectoryPath).Replace("-future", "-delete", StringComparison.Ordinal));
        }

        Directory.Move(_root.Combine("a", "t.x-y-3"), renamed);
        Directory.Move(_root.Combine("b"), _root.Combine("away"));
        SharedFile.WriteAllBytes(_root.Combine("b"), []);
        using (LogManager manager = Open())
        {
            manager.Tick(Batch.Time);
            Assert.Equal((false, true), (Other(manager).IsOnline, Directory.Exists(renamed)));
        }

        File.Delete(_root.Combine("b"));
        Directory.Move(_root.Combine("away"), _root.Combine("b"));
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
        Assert.Equal(_root.Combine("a", "t.x-y-3"), original.DirectoryPath);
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
        Assert.EndsWith("-delete", Assert.Single(Directory.GetDirectories(_root.Combine("b"))));
        manager.Tick(_clock.GetUtcNow().ToUnixTimeMilliseconds() + 60_000);
        Assert.Empty(Directory.GetDirectories(_root.Combine("b")));
        Assert.Equal(10, Fill(manager, 0).LogEndOffset);
    }

    [Fact]
    public void Full_target_leaves_the_original_in_use()
    {
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 10);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        _disk.Free = 50;

        Assert.Equal((ErrorCode.KafkaStorageError, false), manager.Moving.TryFinish(original, copy, static () => { }));

        _disk.Free = long.MaxValue;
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
        _disk.CreatingDirectory = static path => RefuseIf(path.Contains(MoveGuards.Prefix, StringComparison.Ordinal));

        Assert.Throws<IOException>(() => manager.Moving.TryFinish(original, copy, static () => { }));
        Assert.Same(original, manager.Get(Partition));

        _disk.CreatingDirectory = null;
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
    }

    /// <summary>The original goes on without the copy, which must not take its place if its disk fails later.</summary>
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void Move_whose_rename_is_refused_does_not_count_as_done(bool isOriginalInUse, bool isFull)
    {
        Format();
        using LogManager manager = Open();
        PartitionLog original = Fill(manager, 10);
        PartitionLog copy = manager.Moving.Begin(original, Other(manager));
        string inUse = (isOriginalInUse ? original : copy).DirectoryPath;
        _disk.Using = path =>
        {
            RefuseIf(isFull && IsMarker(path));
            _ = path == inUse ? throw new FileInUseException(path, new IOException("It is being scanned.")) : path;
        };

        Assert.Throws<FileInUseException>(() => manager.Moving.TryFinish(original, copy, static () => { }));

        Assert.Null(manager.Moving.Unreported.TargetOf(Partition));
        Assert.Empty(Directory.GetFiles(_root.Combine("a"), "*-moved"));
        _disk.Using = null;
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Move_from_a_full_disk_leaves_the_log_or_the_new_directory_known_wherever_the_broker_dies(bool isTargetLost)
    {
        bool isDone = false;
        for (int changes = 0; !isDone; changes++)
        {
            Format();
            Guid? target;
            using (LogManager killed = Open())
            {
                PartitionLog original = Fill(killed, 10);
                original.Flush();
                target = Other(killed).Meta?.DirectoryId;
                PartitionLog copy = killed.Moving.Begin(original, Other(killed));
                CopyAll(original, copy);
                _disk.Using = static path => RefuseIf(IsMarker(path));
                _disk.ChangesLeft = changes;
                isDone = killed.Moving.TryFinish(original, copy, static () => { }).IsDone && _disk.ChangesLeft > 0;
            }

            _disk.ChangesLeft = int.MaxValue;
            if (isTargetLost)
            {
                Directory.Delete(_root.Combine("b"), recursive: true);
            }

            using (LogManager manager = Open())
            {
                PartitionLog? log = manager.Get(Partition);
                bool hasLeft = log?.Home != manager.Directories[0];
                Assert.Equal(hasLeft ? target : null, manager.Moving.Unreported.TargetOf(Partition));
                Assert.Equal(hasLeft && isTargetLost ? (null, null) : (TopicId, 10), (log?.TopicId, log?.LogEndOffset));
            }

            Array.ForEach(Directory.GetDirectories(_root.Path), static directory => Directory.Delete(directory, recursive: true));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Old_log_on_a_full_disk_frees_its_records_but_keeps_its_name_until_the_move_is_recorded_otherwise(bool isReported)
    {
        Format();
        Guid target;
        using (LogManager killed = Open())
        {
            target = Assert.NotNull(Other(killed).Meta?.DirectoryId);
            MoveWithoutRoom(killed, Fill(killed, 10), Other(killed));
            Tick(killed);
            Assert.Empty(Directory.GetFiles(Assert.Single(Directory.GetDirectories(_root.Combine("a")))));

            if (isReported)
            {
                killed.Moving.Unreported.OnAssigned(Partition, target);
            }
            else
            {
                _disk.Using = null;
            }

            Tick(killed);
            Assert.Empty(Directory.GetDirectories(_root.Combine("a")));
        }

        using LogManager manager = Open();

        Assert.Equal(isReported ? null : target, manager.Moving.Unreported.TargetOf(Partition));

        void Tick(LogManager running)
        {
            _clock.Advance(TimeSpan.FromMinutes(1));
            running.Tick(_clock.GetUtcNow().ToUnixTimeMilliseconds());
        }
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void Old_log_is_kept_if_the_disk_that_it_has_just_moved_to_is_replaced(bool isFull, bool isOfflineFirst)
    {
        Format();
        using (LogManager killed = Open())
        {
            PartitionLog original = Fill(killed, 10);
            PartitionLog copy = killed.Moving.Begin(original, Other(killed));
            _disk.Using = path => RefuseIf(isFull && IsMarker(path));
            Assert.Equal((ErrorCode.None, true), killed.Moving.TryFinish(original, copy, static () => { }));
        }

        if (isOfflineFirst)
        {
            _disk.Using = path => _ = path.StartsWith(_root.Combine("b"), StringComparison.Ordinal) ? throw new IOException("Input/output error", 5) : path;
            using LogManager offline = Open();
            Assert.False(Other(offline).IsOnline);
            offline.Moving.Unreported.OnAssigned(Partition, Assert.NotNull(offline.Moving.Unreported.TargetOf(Partition)));
            _disk.Using = null;
        }

        Directory.Delete(_root.Combine("b"), recursive: true);
        using (LogManager replaced = Open())
        {
            replaced.Tick(_clock.GetUtcNow().ToUnixTimeMilliseconds());
        }

        Directory.Move(Assert.Single(Directory.GetDirectories(_root.Combine("a"), "*-delete")), _root.Combine("a", Partition.ToString()));
        using LogManager manager = Open();

        Assert.Equal((10, null), (manager.Get(Partition)?.LogEndOffset, manager.Moving.Unreported.TargetOf(Partition)));
    }

    [Fact]
    public void Copy_takes_over_if_its_disk_returns_after_a_start_without_it()
    {
        Format();
        string future;
        using (LogManager killed = Open())
        {
            PartitionLog original = Fill(killed, 10);
            PartitionLog copy = killed.Moving.Begin(original, Other(killed));
            future = copy.DirectoryPath;
            Assert.Equal((ErrorCode.None, true), killed.Moving.TryFinish(original, copy, static () => { }));
        }

        // The broker died between the renames.
        Directory.Move(_root.Combine("b", Partition.ToString()), future);
        Directory.Move(_root.Combine("b"), _root.Combine("away"));
        Open().Dispose();
        Assert.Single(Directory.GetDirectories(_root.Combine("a"), "*-delete"));
        Directory.Delete(_root.Combine("b"), recursive: true);
        Directory.Move(_root.Combine("away"), _root.Combine("b"));

        using LogManager manager = Open();

        Assert.Equal((Other(manager), 10), (manager.Get(Partition)?.Home, manager.Get(Partition)?.LogEndOffset));
    }

    [Fact]
    public void Start_frees_the_old_log_before_anything_else_needs_the_room()
    {
        Format();
        using (LogManager killed = Open())
        {
            MoveWithoutRoom(killed, Fill(killed, 10), Other(killed));
        }

        using LogManager manager = Open();

        Assert.Empty(Directory.GetFiles(Assert.Single(Directory.GetDirectories(_root.Combine("a")))));
    }

    [Fact]
    public void Name_of_an_old_log_does_not_count_once_the_log_has_returned()
    {
        Format();
        using (LogManager killed = Open())
        {
            PartitionLog moved = MoveWithoutRoom(killed, Fill(killed, 10), Other(killed));
            MoveWithoutRoom(killed, moved, killed.Directories[0]);
        }

        using LogManager manager = Open();

        Assert.Equal(manager.Directories[0].Meta?.DirectoryId, manager.Moving.Unreported.TargetOf(Partition));
    }

    /// <summary>The broker died before the renames, or a release that does not know the file has moved the log back.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Log_that_is_still_in_its_directory_has_not_moved(bool isReadable)
    {
        Format();
        using (LogManager killed = Open())
        {
            Fill(killed, 10);
            killed.Moving.Unreported.TryAdd(Partition, killed.Directories[0], Assert.NotNull(Other(killed).Meta?.DirectoryId));
            Assert.NotNull(killed.Moving.Unreported.TargetOf(Partition));
        }

        _disk.Using = path => _ = !isReadable && path.EndsWith(".log", StringComparison.Ordinal) ? throw new IOException("Input/output error", 5) : path;
        using LogManager manager = Open();

        Assert.Equal((isReadable, null), (manager.Directories[0].IsOnline, manager.Moving.Unreported.TargetOf(Partition)));
        Assert.Equal(isReadable ? 0 : 1, Directory.GetFiles(_root.Combine("a"), "*-moved").Length);
    }

    [Fact]
    public void Copy_with_a_gap_between_sealed_segments_keeps_all_its_records_if_the_original_is_gone()
    {
        LeaveCopyWithGap(isSealed: true);
        Directory.Delete(_root.Combine("a"), recursive: true);

        using LogManager manager = Open();

        Assert.Equal(20, manager.GetOrCreate(Partition, TopicId, Config with { CleanupPolicy = CleanupPolicy.Compact }, Other(manager)).LogEndOffset);
    }

    [Fact]
    public void Copy_that_takes_over_is_cut_at_a_gap_that_compaction_does_not_explain()
    {
        LeaveCopyWithGap();
        Directory.Delete(_root.Combine("a"), recursive: true);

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

    private static void CopyAll(PartitionLog original, PartitionLog copy)
    {
        (ErrorCode Error, int Bytes) step;
        do
        {
            step = LogCopy.Next(original, copy, 300);
            Assert.Equal(ErrorCode.None, step.Error);
        }
        while (step.Bytes > 0);
    }

    private static PartitionLog Fill(LogManager manager, int records, int epoch = 0)
    {
        PartitionLog log = manager.Get(Partition) ?? manager.GetOrCreate(Partition, TopicId, Config, manager.Directories[0]);
        for (int i = 0; i < records; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(prefix: $"e{epoch}-{log.LogEndOffset}-"), epoch).ErrorCode);
        }

        log.UpdateHighWatermark(log.LogEndOffset);
        return log;
    }

    private static void RefuseIf(bool isFull)
    {
        if (isFull)
        {
            throw FaultyDisk.Full();
        }
    }

    private static bool IsMarker(string path) => path.EndsWith("-moved", StringComparison.Ordinal);

    private static LogDirectory Other(LogManager manager) => manager.Directories[1];

    private PartitionLog MoveWithoutRoom(LogManager manager, PartitionLog original, LogDirectory target)
    {
        PartitionLog copy = manager.Moving.Begin(original, target);
        _disk.Using = static path => RefuseIf(IsMarker(path));
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
        return copy;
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

    /// <summary>Gives the log directories ids.</summary>
    private void Format()
    {
        foreach (string name in new[] { "a", "b" })
        {
            new MetaProperties("4L6g3nShT-eMCtK--X86sw", 1, Guid.NewGuid()).Write(_disk, Directory.CreateDirectory(_root.Combine(name)).FullName);
        }
    }

    private LogManager Open() => Open(background: static work => work());

    private LogManager Open(Action<Action> background) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [_root.Combine("a"), _root.Combine("b")],
        ConfigOf = static _ => Config,
        Context = new StorageContext(_clock, new Random(7)) { Disk = _disk, Background = background },
    });
}
