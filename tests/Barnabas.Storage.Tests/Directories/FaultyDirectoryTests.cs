using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests.Directories;

/// <summary>A log directory whose syncs hang, that is full, or whose files are damaged.</summary>
public sealed class FaultyDirectoryTests : IDisposable
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly Guid TopicId = Guid.NewGuid();
    private static readonly LogConfig TwoBatches = new() { SegmentBytes = 2 * Batch.Of().Length, FileDeleteDelayMs = 0 };

    private readonly TemporaryDirectory _root = new();
    private readonly FaultyDisk _disk = new() { KeepsPower = true };
    private readonly Queue<Action> _background = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public void Log_is_written_cut_read_and_deleted_while_its_sync_hangs()
    {
        using LogManager manager = Open();
        PartitionLog log = Create(manager, TwoBatches, records: 3);

        DuringSyncOf(() => log.Flush(), () =>
        {
            log.Fill(4);
            log.Follow(1);
            Assert.Equal(ErrorCode.None, log.TruncateTo(2, leaderEpoch: 1));
            Assert.Equal(2, LogFixture.ReadAll(log).Count);
            Assert.Equal(ErrorCode.ReplicaNotAvailable, log.AppendAsFollower(Batch.Of(baseOffset: 2, leaderEpoch: 1), 1).ErrorCode);
            Assert.Equal(ErrorCode.None, manager.Delete(Partition));
        });

        manager.Tick(Batch.Time);
        Assert.Empty(Directory.GetDirectories(_root.Combine("a")));
        Assert.True(manager.Directories[0].IsOnline);
    }

    [Fact]
    public void Checkpoint_that_hangs_does_not_hold_up_another_directory()
    {
        using LogManager manager = Open();
        PartitionLog log = Create(manager, TwoBatches with { RetentionBytes = 0 }, records: 3);

        DuringSyncOf(() => manager.Tick(manager.Directories[1]), () => manager.Tick(manager.Directories[0]));

        Assert.Equal(3, log.LogStartOffset);
        Assert.Equal("0\n1\nt 0 3\n", File.ReadAllText(_root.Combine("a", LogDirectory.LogStartOffsetFile)));
    }

    [Fact]
    public void Retention_frees_a_disk_without_any_room_and_keeps_the_offsets()
    {
        using (LogManager manager = Open())
        {
            PartitionLog log = Create(manager, TwoBatches with { RetentionBytes = 0 }, records: 5);
            _disk.Free = 0;

            manager.Tick(Batch.Time);

            Assert.Equal((5, 5, 0), (log.LogStartOffset, log.LogEndOffset, log.Epochs.LatestEpoch));

            // Apache Kafka takes the next offset from this name.
            FileInfo segment = Assert.Single(new DirectoryInfo(log.DirectoryPath).GetFiles("*.log*"));
            Assert.Equal(("00000000000000000005.log", 0), (segment.Name, segment.Length));
        }

        _disk.Free = long.MaxValue;
        using LogManager again = Open();
        Assert.Equal(5, again.Get(Partition)!.Add(Batch.Of()).BaseOffset);
    }

    [Fact]
    public void Deleted_records_leave_a_full_disk_while_their_segments_are_being_sealed()
    {
        using LogManager manager = Open();
        PartitionLog log = Create(manager, TwoBatches, records: 5);

        DuringSyncOf(() => log.Flush(), () =>
        {
            _disk.Free = 0;
            log.Home!.Room.OnRefused(bytes: 1);
            Assert.Equal(ErrorCode.None, log.DeleteRecords(5));
            log.DeleteOldSegments(Batch.Time);
            log.DeleteFilesDueAt(0);
        });

        Assert.Equal(0, new DirectoryInfo(log.DirectoryPath).GetFiles("*.log*").Sum(static file => file.Length));
        _disk.Free = long.MaxValue;
        manager.Tick(Batch.Time);
        while (_background.TryDequeue(out Action? work))
        {
            work();
        }

        Assert.Equal(5, log.Add(Batch.Of()).BaseOffset);
    }

    [Fact]
    public void Full_directory_releases_its_reserve_and_takes_no_records_until_it_can_refill_it()
    {
        using LogManager manager = Open();
        PartitionLog log = Create(manager, LogConfig.Default, records: 1);
        string reserve = _root.Combine("a", DirectorySpace.ReserveFile);
        _disk.Usable = 100 << 20;
        manager.Tick(manager.Directories[0]);
        _disk.Usable = new FileInfo(reserve).Length;

        _disk.Free = 0;
        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(Batch.Of(), 0).ErrorCode);
        Assert.False(File.Exists(reserve));
        _disk.Free = long.MaxValue;
        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(Batch.Of(), 0).ErrorCode);

        _disk.Usable = 100 << 20;
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(), 0).ErrorCode);
        Assert.True(File.Exists(reserve));
    }

    [Fact]
    public void Flush_that_found_no_room_is_repeated_without_another_append()
    {
        using LogManager manager = Open();
        PartitionLog log = Create(manager, new LogConfig { FlushMessages = 1 }, records: 0);
        long flushed = 0;
        log.Flusher.OnCaughtUp = () => flushed = log.RecoveryPoint;
        _disk.Free = Batch.Of().Length;
        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(Batch.Of(), 0).ErrorCode);
        _background.Dequeue()();

        _disk.Free = long.MaxValue;
        manager.Tick(Batch.Time);
        _background.Dequeue()();

        Assert.Equal(1, flushed);
    }

    [Fact]
    public void Torn_end_after_a_clean_stop_is_kept_in_a_stray_and_makes_the_stop_unclean()
    {
        using (LogManager first = Open())
        {
            Create(first, LogConfig.Default, records: 3);
            first.Shutdown(brokerEpoch: 9);
        }

        string segment = _root.Combine("a", "t-0", "00000000000000000000.log");
        byte[] torn = File.ReadAllBytes(segment)[..^5];
        File.WriteAllBytes(segment, torn);

        using (LogManager manager = Open())
        {
            Assert.Equal((2, -1), (manager.Get(Partition)!.LogEndOffset, manager.PreviousBrokerEpoch));
        }

        string kept = Assert.Single(Directory.GetFiles(Assert.Single(Directory.GetDirectories(_root.Combine("a"), "*-stray"))));
        Assert.Equal(torn, File.ReadAllBytes(segment).Concat(File.ReadAllBytes(kept)));
    }

    [Fact]
    public void Damage_in_an_old_segment_without_its_index_leaves_the_later_segments()
    {
        using (LogManager first = Open())
        {
            Create(first, TwoBatches, records: 6);
            first.Shutdown(brokerEpoch: 9);
        }

        string segment = _root.Combine("a", "t-0", "00000000000000000000.log");
        File.WriteAllBytes(segment, File.ReadAllBytes(segment)[..^5]);
        File.Delete(Path.ChangeExtension(segment, "index"));

        using LogManager manager = Open();

        Assert.Equal([0, 2, 3, 4, 5], LogFixture.ReadAll(manager.Get(Partition)!).Select(static record => record.Offset));
        Assert.Single(Directory.GetDirectories(_root.Combine("a"), "*-stray"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void Clean_stop_leaves_no_notes_of_unfinished_work(int records)
    {
        using LogManager manager = Open();
        PartitionLog log = Create(manager, TwoBatches, records);
        manager.CheckpointHighWatermarks();
        log.Follow(1);
        log.TruncateTo(3, leaderEpoch: 1);

        manager.Shutdown(brokerEpoch: 9);

        Assert.All(Directory.GetFiles(log.DirectoryPath, "*.deleted"), static path => Assert.Matches(@"\.(chain-.*|below)\.deleted$", path));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void Move_whose_rename_finds_no_room_is_tried_again(string full)
    {
        using LogManager manager = Open();
        PartitionLog log = Create(manager, TwoBatches, records: 1);
        PartitionLog copy = manager.Moving.Begin(log, manager.Directories[1]);
        string refused = full == "a" ? log.DirectoryPath : copy.DirectoryPath;
        _disk.Using = path => _ = path == refused ? throw FaultyDisk.Full() : 0;

        Assert.Throws<IOException>(() => manager.Moving.TryFinish(log, copy, static () => { }));

        _disk.Using = null;
        Assert.Equal((ErrorCode.None, true), manager.Moving.TryFinish(log, copy, static () => { }));
    }

    private static PartitionLog Create(LogManager manager, LogConfig config, int records)
    {
        PartitionLog log = manager.GetOrCreate(Partition, TopicId, config, manager.Directories[0]);
        log.Fill(records);
        return log;
    }

    /// <summary>Holds up the first sync of an operation until another thread has done its work.</summary>
    private void DuringSyncOf(Action operation, Action work)
    {
        Task? other = null;
        bool hasEnded = false;
        _disk.Flushing = () =>
        {
            _disk.Flushing = null;
            other = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            hasEnded = Task.WaitAny([other], TimeSpan.FromSeconds(30)) == 0;
        };

        operation();

        Assert.True(hasEnded, "The work has waited for the sync.");
        other!.GetAwaiter().GetResult();
    }

    private LogManager Open()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
        return LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [_root.Combine("a"), _root.Combine("b")],
            Context = new StorageContext(clock, new Random(7)) { Disk = _disk, Background = _background.Enqueue },
            InitialTaskDelayMs = 0,
        });
    }
}
