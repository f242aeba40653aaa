using Barnabas.Protocol.Errors;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>What the old log directory keeps of a move until the metadata has it.</summary>
public sealed class UnreportedMovesTests : MoveBench
{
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
        Disk.Using = path =>
        {
            RefuseIf(isFull && IsMarker(path));
            _ = path == inUse ? throw new FileInUseException(path, new IOException("It is being scanned.")) : path;
        };

        Assert.Throws<FileInUseException>(() => manager.Moving.TryFinish(original, copy, static () => { }));

        Assert.Null(manager.Moving.Unreported.TargetOf(Partition));
        Assert.Empty(Directory.GetFiles(Root.Combine("a"), "*-moved"));
        Disk.Using = null;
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
                Disk.Using = static path => RefuseIf(IsMarker(path));
                Disk.ChangesLeft = changes;
                isDone = killed.Moving.TryFinish(original, copy, static () => { }).IsDone && Disk.ChangesLeft > 0;
            }

            Disk.ChangesLeft = int.MaxValue;
            if (isTargetLost)
            {
                Directory.Delete(Root.Combine("b"), recursive: true);
            }

            using (LogManager manager = Open())
            {
                PartitionLog? log = manager.Get(Partition);
                bool hasLeft = log?.Home != manager.Directories[0];
                Assert.Equal(hasLeft ? target : null, manager.Moving.Unreported.TargetOf(Partition));
                Assert.Equal(hasLeft && isTargetLost ? (null, null) : (TopicId, 10), (log?.TopicId, log?.LogEndOffset));
            }

            Array.ForEach(Directory.GetDirectories(Root.Path), static directory => Directory.Delete(directory, recursive: true));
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
            Assert.Empty(Directory.GetFiles(Assert.Single(Directory.GetDirectories(Root.Combine("a")))));

            if (isReported)
            {
                killed.Moving.Unreported.OnAssigned(Partition, target);
            }
            else
            {
                Disk.Using = null;
            }

            Tick(killed);
            Assert.Empty(Directory.GetDirectories(Root.Combine("a")));
        }

        using LogManager manager = Open();

        Assert.Equal(isReported ? null : target, manager.Moving.Unreported.TargetOf(Partition));

        void Tick(LogManager running)
        {
            Clock.Advance(TimeSpan.FromMinutes(1));
            running.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds());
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
            Disk.Using = path => RefuseIf(isFull && IsMarker(path));
            Assert.Equal((ErrorCode.None, true), killed.Moving.TryFinish(original, copy, static () => { }));
        }

        if (isOfflineFirst)
        {
            Disk.Using = path => _ = path.StartsWith(Root.Combine("b"), StringComparison.Ordinal) ? throw new IOException("Input/output error", 5) : path;
            using LogManager offline = Open();
            Assert.False(Other(offline).IsOnline);
            offline.Moving.Unreported.OnAssigned(Partition, Assert.NotNull(offline.Moving.Unreported.TargetOf(Partition)));
            Disk.Using = null;
        }

        Directory.Delete(Root.Combine("b"), recursive: true);
        using (LogManager replaced = Open())
        {
            replaced.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds());
        }

        Directory.Move(Assert.Single(Directory.GetDirectories(Root.Combine("a"), "*-delete")), Root.Combine("a", Partition.ToString()));
        using LogManager manager = Open();

        Assert.Equal((10, null), (manager.Get(Partition)?.LogEndOffset, manager.Moving.Unreported.TargetOf(Partition)));
    }

    [Theory]
    [InlineData(10, 0, false)]
    [InlineData(10, 3, false)]
    [InlineData(6, 0, true)]
    [InlineData(6, 1, true)]
    [InlineData(6, 9, true)]
    [InlineData(6, 9, true, 12)]
    [InlineData(10, 3, false, 12)]
    public void Old_log_is_deleted_only_when_the_new_log_has_its_records(int refilled, int written, bool isKept, long deletedBelow = 0)
    {
        MoveAndLoseTarget();
        using (LogManager replaced = Open())
        {
            Fill(replaced, refilled);
            PartitionLog log = Fill(replaced, written, epoch: 1);
            replaced.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds());
            Assert.Equal(ErrorCode.None, log.DeleteRecords(deletedBelow));
            replaced.CheckpointLogStartOffsets();
            Assert.Equal(deletedBelow, log.LogStartOffset);
        }

        using LogManager manager = Open();
        manager.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds());

        Assert.Equal(isKept, Directory.GetDirectories(Root.Combine("a"), "*-delete").Length == 1);
    }

    [Fact]
    public void Old_log_that_an_operator_has_removed_does_not_take_its_disk_offline()
    {
        MoveAndLoseTarget();
        using LogManager manager = Open();
        Directory.Delete(Assert.Single(Directory.GetDirectories(Root.Combine("a"), "*-delete")), recursive: true);

        Fill(manager, 10);
        manager.Tick(Clock.GetUtcNow().ToUnixTimeMilliseconds());

        Assert.True(manager.Directories[0].IsOnline);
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
        Directory.Move(Root.Combine("b", Partition.ToString()), future);
        Directory.Move(Root.Combine("b"), Root.Combine("away"));
        Open().Dispose();
        Assert.Single(Directory.GetDirectories(Root.Combine("a"), "*-delete"));
        Directory.Delete(Root.Combine("b"), recursive: true);
        Directory.Move(Root.Combine("away"), Root.Combine("b"));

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

        Assert.Empty(Directory.GetFiles(Assert.Single(Directory.GetDirectories(Root.Combine("a")))));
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

        Disk.Using = path => _ = !isReadable && path.EndsWith(".log", StringComparison.Ordinal) ? throw new IOException("Input/output error", 5) : path;
        using LogManager manager = Open();

        Assert.Equal((isReadable, null), (manager.Directories[0].IsOnline, manager.Moving.Unreported.TargetOf(Partition)));
        Assert.Equal(isReadable ? 0 : 1, Directory.GetFiles(Root.Combine("a"), "*-moved").Length);
    }

    private static bool IsMarker(string path) => path.EndsWith("-moved", StringComparison.Ordinal);

    private void MoveAndLoseTarget()
    {
        Format();
        using (LogManager killed = Open())
        {
            PartitionLog original = Fill(killed, 10);
            PartitionLog copy = killed.Moving.Begin(original, Other(killed));
            Assert.Equal((ErrorCode.None, true), killed.Moving.TryFinish(original, copy, static () => { }));
        }

        Directory.Delete(Root.Combine("b"), recursive: true);
    }

    private PartitionLog MoveWithoutRoom(LogManager manager, PartitionLog original, LogDirectory target)
    {
        PartitionLog copy = manager.Moving.Begin(original, target);
        Disk.Using = static path => RefuseIf(IsMarker(path));
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(original, copy, static () => { }));
        return copy;
    }
}
