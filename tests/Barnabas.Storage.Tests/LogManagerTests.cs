using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

public sealed class LogManagerTests : IDisposable
{
    private static readonly Guid TopicId = new("01234567-89ab-cdef-0123-456789abcdef");

    private readonly TemporaryDirectory _root = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.FromUnixTimeMilliseconds(Batch.Time));
    private readonly FaultyDisk _disk = new();
    private readonly List<string> _failed = [];

    private long Now => _clock.GetUtcNow().ToUnixTimeMilliseconds();

    public void Dispose() => _root.Dispose();

    [Fact]
    public void Everything_is_there_after_a_clean_stop()
    {
        LogManager manager = Open("a");
        Fill(manager, new TopicPartition("t-x", 3), 5);
        manager.Shutdown(brokerEpoch: 77);

        Assert.Equal("{\"version\":0,\"brokerEpoch\":77}", File.ReadAllText(_root.Combine("a", ".kafka_cleanshutdown")));
        Assert.Equal("0\n1\nt-x 3 5\n", File.ReadAllText(_root.Combine("a", "recovery-point-offset-checkpoint")));
        Assert.Equal("0\n1\nt-x 3 5\n", File.ReadAllText(_root.Combine("a", "replication-offset-checkpoint")));
        Assert.Equal("0\n0\n", File.ReadAllText(_root.Combine("a", "log-start-offset-checkpoint")));
        Assert.Equal("version: 0\ntopic_id: ASNFZ4mrze8BI0VniavN7w", File.ReadAllText(_root.Combine("a", "t-x-3", "partition.metadata")));

        using LogManager again = Open("a");
        PartitionLog log = again.Get(new TopicPartition("t-x", 3))!;
        Assert.True(again.HadCleanShutdown);
        Assert.Equal((77L, 5L), (again.PreviousBrokerEpoch, again.HighWatermarks[log.TopicPartition]));
        Assert.Equal((5L, TopicId, true), (log.LogEndOffset, log.TopicId, log.Recovery is null));
        Assert.False(File.Exists(_root.Combine("a", ".kafka_cleanshutdown")));
    }

    [Fact]
    public void Logs_are_recovered_after_a_kill()
    {
        LogManager manager = Open("a");
        Fill(manager, new TopicPartition("t", 0), 5);
        Fill(manager, new TopicPartition("t", 1), 6);
        manager.Dispose();

        using LogManager again = Open("a");

        Assert.False(again.HadCleanShutdown);
        Assert.Equal([5, 6], again.Logs.Select(log => (int)log.LogEndOffset).Order());
        Assert.All(again.Logs, log => Assert.NotNull(log.Recovery));
    }

    [Fact]
    public void Clean_shutdown_marker_is_gone_before_any_log_is_loaded()
    {
        LogManager manager = Open("a");
        Fill(manager, new TopicPartition("t", 0), 5);
        manager.Shutdown(1);
        HashSet<bool> marked = [];
        _disk.Using = path =>
        {
            if (path.EndsWith(".log", StringComparison.Ordinal))
            {
                marked.Add(File.Exists(_root.Combine("a", ".kafka_cleanshutdown")));
            }
        };

        using LogManager again = Open("a");

        Assert.False(Assert.Single(marked));
    }

    [Fact]
    public void Shutdown_is_not_clean_in_a_directory_where_an_index_cannot_be_closed()
    {
        LogManager manager = Open("a", "b");
        Fill(manager, new TopicPartition("t", 0), 5);
        Fill(manager, new TopicPartition("t", 1), 5);
        _disk.Using = path =>
        {
            if (path == _root.Combine("a", "t-0", "00000000000000000000.timeindex"))
            {
                throw new IOException("Input/output error");
            }
        };

        manager.Shutdown(1);

        Assert.False(File.Exists(_root.Combine("a", ".kafka_cleanshutdown")));
        Assert.True(File.Exists(_root.Combine("b", ".kafka_cleanshutdown")));
    }

    [Fact]
    public void Log_of_a_topic_with_the_longest_name_can_be_deleted()
    {
        using LogManager manager = Open("a");
        var partition = new TopicPartition(new string('t', 249), 0);
        Fill(manager, partition, 1);

        Assert.Equal(ErrorCode.None, manager.Delete(partition));

        manager.Tick(Now + 60_000);
        Assert.Empty(Directory.GetDirectories(_root.Combine("a")));
    }

    [Fact]
    public void Directory_in_use_is_refused()
    {
        using LogManager manager = Open("a");

        DirectoryInUseException exception = Assert.Throws<DirectoryInUseException>(() => Open("a"));

        Assert.Contains(".lock", exception.Message);
    }

    [Fact]
    public void Directory_may_be_named_with_a_slash_at_its_end()
    {
        LogManager manager = Open("a/", "b/");
        for (int i = 0; i < 4; i++)
        {
            Fill(manager, new TopicPartition("t", i), 1);
        }

        manager.Tick(Now + 60_000);
        manager.Shutdown(1);

        Assert.Equal(2, Directory.GetDirectories(_root.Combine("a")).Length);
        Assert.StartsWith("0\n2\n", File.ReadAllText(_root.Combine("a", "recovery-point-offset-checkpoint")));
    }

    [Fact]
    public void New_logs_go_where_the_fewest_are()
    {
        using LogManager manager = Open("a", "b");
        for (int i = 0; i < 6; i++)
        {
            Fill(manager, new TopicPartition("t", i), 1);
        }

        Assert.Equal(3, Directory.GetDirectories(_root.Combine("a")).Length);
        Assert.Equal(3, Directory.GetDirectories(_root.Combine("b")).Length);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void New_log_goes_to_another_directory_if_the_first_is_full(long free)
    {
        using LogManager manager = Open("a", "b");
        _disk.Using = path => _disk.Free = path.StartsWith(_root.Combine("a"), StringComparison.Ordinal) ? free : long.MaxValue;

        PartitionLog log = manager.GetOrCreate(new TopicPartition("t", 0), TopicId, LogConfig.Default);

        Assert.Equal(_root.Combine("b", "t-0"), log.DirectoryPath);
        Assert.Empty(Directory.GetDirectories(_root.Combine("a")));
        Assert.Empty(_failed);
    }

    [Fact]
    public void Deleted_log_is_gone_at_once_and_its_files_after_the_delay()
    {
        _disk.DropWindowsRules();
        using LogManager manager = Open("a");
        var partition = new TopicPartition("t", 0);
        Fill(manager, partition, 3);

        // On Windows a fetch delays the rename: see DirectoryRemovalsTests.
        using FileRecords? inFlight = OperatingSystem.IsWindows() ? null : manager.Get(partition)!.Read(0, 1000, true, long.MaxValue).Records!;

        Assert.Equal(ErrorCode.None, manager.Delete(partition));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, manager.Delete(partition));

        Assert.Null(manager.Get(partition));
        string renamed = Assert.Single(Directory.GetDirectories(_root.Combine("a")));
        Assert.Matches("^t-0\\.[0-9a-f]{32}-delete$", Path.GetFileName(renamed));
        Fill(manager, partition, 1);
        manager.Tick(Now + 59_999);
        Assert.True(Directory.Exists(renamed));
        manager.Tick(Now + 60_000);
        Assert.False(Directory.Exists(renamed));
        Assert.NotEqual(0, inFlight?.Read(0, new byte[10]));
        Assert.Equal(1, manager.Get(partition)!.LogEndOffset);
    }

    [Fact]
    public void Slow_deletions_are_spread_over_several_ticks()
    {
        using LogManager manager = Open("a");
        for (int index = 0; index < 3; index++)
        {
            Fill(manager, new TopicPartition("t", index), 1);
            manager.Delete(new TopicPartition("t", index));
        }

        _disk.DeletingDirectory = () => _clock.Advance(TimeSpan.FromSeconds(1));
        _clock.Advance(TimeSpan.FromMinutes(1));
        manager.Tick(Now);
        Assert.Single(Directory.GetDirectories(_root.Combine("a")));
        manager.Tick(Now);
        Assert.Empty(Directory.GetDirectories(_root.Combine("a")));
    }

    [Fact]
    public void New_log_is_not_recovered_by_what_the_checkpoints_say_of_a_deleted_one_of_its_name()
    {
        var partition = new TopicPartition("t", 0);
        LogManager manager = Open("a");
        Fill(manager, partition, 100);
        manager.Get(partition)!.DeleteRecords(90);
        manager.Get(partition)!.Flush();
        manager.Tick(Now + 60_000);
        Assert.Equal("0\n1\nt 0 90\n", File.ReadAllText(_root.Combine("a", "log-start-offset-checkpoint")));

        manager.Delete(partition);
        Fill(manager, partition, 5);
        manager.Dispose();

        using LogManager again = Open("a");
        Assert.Equal((0L, 5L), (again.Get(partition)!.LogStartOffset, again.Get(partition)!.LogEndOffset));
    }

    [Fact]
    public void New_log_is_not_recovered_by_old_checkpoints_when_a_kill_came_between_deletion_and_creation()
    {
        var partition = new TopicPartition("t", 0);
        LogManager manager = Open("a");
        Fill(manager, partition, 100);
        manager.Get(partition)!.DeleteRecords(90);
        manager.Tick(Now + 60_000);
        manager.Delete(partition);
        manager.Dispose();

        manager = Open("a");
        Fill(manager, partition, 5);
        manager.Dispose();

        using LogManager again = Open("a");
        Assert.Equal((0L, 5L), (again.Get(partition)!.LogStartOffset, again.Get(partition)!.LogEndOffset));
    }

    [Fact]
    public void Whoever_still_holds_a_deleted_log_does_not_take_the_directory_offline()
    {
        using LogManager manager = Open("a");
        var partition = new TopicPartition("t", 0);
        PartitionLog log = manager.GetOrCreate(partition, TopicId, new LogConfig { FileDeleteDelayMs = 0, SegmentBytes = 500, IndexIntervalBytes = 0 });
        Fill(manager, partition, 20);

        manager.Delete(partition);
        manager.Tick(Now);

        Assert.NotEqual(ErrorCode.None, log.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        Assert.Null(log.Read(2, 1000, true, long.MaxValue).Records);
        Assert.Equal(-1, log.FetchOffsetByTimestamp(Batch.Time).Offset);
        log.Flush();
        log.DeleteOldSegments(long.MaxValue);
        Assert.Equal(ErrorCode.KafkaStorageError, log.TruncateTo(3));
        Assert.Equal(ErrorCode.None, log.Close());
        Assert.Empty(_failed);
        Assert.True(manager.Directories[0].IsOnline);
    }

    [Fact]
    public void Deletion_interrupted_by_a_stop_goes_on_at_the_next_start()
    {
        LogManager manager = Open("a");
        Fill(manager, new TopicPartition("t", 0), 3);
        manager.Delete(new TopicPartition("t", 0));
        manager.Shutdown(1);

        using LogManager again = Open("a");
        Assert.Empty(again.Logs);
        again.Tick(Now);

        Assert.Empty(Directory.GetDirectories(_root.Combine("a")));
    }

    [Fact]
    public void Tick_runs_retention_and_checkpoints_when_they_are_due()
    {
        using LogManager manager = Open("a");
        var partition = new TopicPartition("t", 0);
        var config = new LogConfig { SegmentBytes = Batch.Of(1).Length, FileDeleteDelayMs = 0 };
        PartitionLog log = manager.GetOrCreate(partition, TopicId, config);
        Fill(manager, partition, 4);

        manager.Tick(Now + 29_999);
        Assert.False(File.Exists(_root.Combine("a", "recovery-point-offset-checkpoint")));
        manager.Tick(Now + 30_000);
        Assert.Equal("0\n1\nt 0 3\n", File.ReadAllText(_root.Combine("a", "recovery-point-offset-checkpoint")));
        log.DeleteRecords(1);
        log.UpdateConfig(config with { RetentionBytes = 0 });
        manager.Tick(Now + 90_000);
        Assert.Equal("0\n1\nt 0 1\n", File.ReadAllText(_root.Combine("a", "log-start-offset-checkpoint")));
        Assert.Equal(1, log.LogStartOffset);
        manager.Tick(Now + 330_000);

        Assert.Equal(4, log.LogStartOffset);
        Assert.Single(Directory.GetFiles(log.DirectoryPath, "*.log"));
    }

    [Fact]
    public void Failed_directory_goes_offline_and_the_other_stays()
    {
        LogManager manager = Open("a", "b");
        Fill(manager, new TopicPartition("t", 0), 1);
        Fill(manager, new TopicPartition("t", 1), 1);
        PartitionLog bad = manager.Get(new TopicPartition("t", 0))!;

        _disk.Broken = true;
        Assert.Equal(ErrorCode.KafkaStorageError, bad.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        _disk.Broken = false;

        Assert.Equal(Path.GetDirectoryName(bad.DirectoryPath), Assert.Single(_failed));
        Assert.Null(manager.Get(new TopicPartition("t", 0)));
        Assert.Single(manager.Directories, directory => directory.IsOnline);
        Fill(manager, new TopicPartition("t", 1), 1);
        manager.Shutdown(5);
        Assert.Single(new[] { "a", "b" }, name => File.Exists(_root.Combine(name, ".kafka_cleanshutdown")));
    }

    [Fact]
    public void Failed_directory_is_released_so_that_its_disk_can_be_unmounted()
    {
        using LogManager manager = Open("a");
        Fill(manager, new TopicPartition("t", 0), 1);
        _disk.Broken = true;
        manager.Get(new TopicPartition("t", 0))!.AppendAsLeader(Batch.Of(1), 0);
        _disk.Broken = false;

        manager.Tick(Now);

        using LogManager next = Open("a");
        Assert.Equal(1, Assert.Single(next.Logs).LogEndOffset);
    }

    [Fact]
    public void High_watermark_of_a_log_that_was_removed_by_hand_does_not_count_for_its_namesake()
    {
        var partition = new TopicPartition("t", 0);
        foreach (var (directory, records) in new[] { ("a", 9), ("b", 2) })
        {
            LogManager manager = Open(directory);
            Fill(manager, partition, records);
            manager.Shutdown(1);
        }

        Directory.Delete(_root.Combine("a", "t-0"), recursive: true);

        using LogManager both = Open("a", "b");
        Assert.Equal(2, both.HighWatermarks[partition]);
    }

    [Fact]
    public void Every_log_of_a_failed_directory_refuses_to_be_read_and_written()
    {
        using LogManager manager = Open("a");
        Fill(manager, new TopicPartition("t", 0), 1);
        Fill(manager, new TopicPartition("t", 1), 1);
        PartitionLog neighbour = manager.Get(new TopicPartition("t", 1))!;

        _disk.Broken = true;
        manager.Get(new TopicPartition("t", 0))!.AppendAsLeader(Batch.Of(1), 0);
        _disk.Broken = false;

        // What it took from now on, no flush and no checkpoint would ever see.
        Assert.Equal(ErrorCode.KafkaStorageError, neighbour.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        Assert.Equal(ErrorCode.KafkaStorageError, neighbour.Read(0, 1000, true, long.MaxValue).ErrorCode);
    }

    [Fact]
    public void Directory_that_cannot_be_loaded_for_lack_of_space_is_offline_and_not_empty()
    {
        var partition = new TopicPartition("t", 0);
        LogManager manager = Open("a", "b");
        Fill(manager, partition, 3);
        string directory = Path.GetDirectoryName(manager.Get(partition)!.DirectoryPath)!;
        manager.Shutdown(1);

        _disk.Using = static path =>
        {
            if (path.EndsWith(".log", StringComparison.Ordinal))
            {
                throw FaultyDisk.Full();
            }
        };
        using LogManager again = Open("a", "b");

        Assert.Equal([directory], _failed);
        Assert.Equal(directory, Assert.Single(again.Directories, static found => !found.IsOnline).DirectoryPath);
    }

    [Fact]
    public void Partition_in_two_directories_is_for_a_person_to_decide()
    {
        LogManager manager = Open("a", "b");
        Fill(manager, new TopicPartition("t", 0), 3);
        string directory = manager.Get(new TopicPartition("t", 0))!.DirectoryPath;
        manager.Shutdown(1);
        string copy = directory.StartsWith(_root.Combine("a"), StringComparison.Ordinal) ? _root.Combine("b", "t-0") : _root.Combine("a", "t-0");
        TemporaryDirectory.Copy(directory, copy);

        IOException refusal = Assert.Throws<IOException>(() => Open("a", "b"));

        Assert.Contains(directory, refusal.Message);
        Assert.Contains(copy, refusal.Message);
    }

    [Fact]
    public void Meta_properties_round_trip_and_read_what_Kafka_writes()
    {
        string directory = _root.Combine("m");
        Directory.CreateDirectory(directory);
        File.WriteAllText(
            Path.Combine(directory, "meta.properties"),
            "#\n#Mon Nov 23 14:43:19 UTC 2026\nnode.id=1\ndirectory.id=yzFvJyDQvd5XTUPu1RQsug\nversion=1\ncluster.id=hF6IkdW-Q_e6LiYdrSUSgQ\n");
        MetaProperties read = MetaProperties.Read(FileDisk.Instance, directory)!;
        Assert.Equal(("hF6IkdW-Q_e6LiYdrSUSgQ", 1), (read.ClusterId, read.NodeId));

        read.Write(FileDisk.Instance, directory);

        Assert.Equal(read, MetaProperties.Read(FileDisk.Instance, directory));
        Assert.Null(MetaProperties.Read(FileDisk.Instance, _root.Path));
        File.WriteAllText(Path.Combine(directory, "meta.properties"), "version=0\nbroker.id=3\n");
        Assert.Throws<InvalidDataException>(() => MetaProperties.Read(FileDisk.Instance, directory));
    }

    [Fact]
    public void Unreadable_checkpoints_count_as_empty()
    {
        LogManager manager = Open("a");
        Fill(manager, new TopicPartition("t", 0), 3);
        manager.Dispose();
        File.WriteAllText(_root.Combine("a", "recovery-point-offset-checkpoint"), "0\n5\nt 0 1\n");
        File.WriteAllText(_root.Combine("a", "t-0", "leader-epoch-checkpoint"), "garbage");

        using LogManager again = Open("a");

        Assert.Equal(3, again.Get(new TopicPartition("t", 0))!.LogEndOffset);
        Assert.Equal(0, again.Get(new TopicPartition("t", 0))!.Epochs.LatestEpoch);
    }

    [Fact]
    public void Log_that_is_set_aside_keeps_its_files_and_is_not_loaded_again()
    {
        var partition = new TopicPartition("t", 0);
        using (LogManager manager = Open("a"))
        {
            Fill(manager, partition, 3);

            Assert.Equal(ErrorCode.None, manager.SetAside(partition, out string? directory));
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, manager.SetAside(partition, out _));
            Assert.Matches("^t-0\\.[0-9a-f]{32}-stray$", Path.GetFileName(directory));
            Assert.Null(manager.Get(partition));
            manager.Tick(long.MaxValue / 2);
            Assert.True(new FileInfo(Path.Combine(directory!, "00000000000000000000.log")).Length > 0);
            manager.Shutdown(1);
        }

        using LogManager again = Open("a");
        Assert.Empty(again.Logs);
        Assert.Single(Directory.GetDirectories(_root.Combine("a")));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("\0\0\0\0")]
    public void Log_without_a_topic_id_gets_that_of_its_topic(string? metadata)
    {
        var partition = new TopicPartition("t", 0);
        string file = _root.Combine("a", "t-0", "partition.metadata");
        using (LogManager manager = Open("a"))
        {
            Fill(manager, partition, 1);
        }

        File.Delete(file);
        if (metadata is not null)
        {
            // What a loss of power may leave.
            File.WriteAllText(file, metadata);
        }

        using (LogManager manager = Open("a"))
        {
            Assert.Equal(Guid.Empty, manager.Get(partition)!.TopicId);
            Assert.Equal(TopicId, manager.GetOrCreate(partition, TopicId, LogConfig.Default).TopicId);
        }

        using LogManager again = Open("a");
        Assert.Equal(TopicId, again.Get(partition)!.TopicId);
    }

    [Fact]
    public void Creating_and_deleting_many_logs_waits_for_no_sync()
    {
        using LogManager manager = Open("a");
        int before = _disk.Flushes;

        for (int i = 0; i < 100; i++)
        {
            manager.GetOrCreate(new TopicPartition("t", i), TopicId, LogConfig.Default).BeginLeaderEpoch(3);
        }

        for (int i = 0; i < 100; i++)
        {
            manager.Delete(new TopicPartition("t", i));
        }

        manager.GetOrCreate(new TopicPartition("t", 0), Guid.NewGuid(), LogConfig.Default);
        Assert.Equal(before, _disk.Flushes);
    }

    private static void Fill(LogManager manager, TopicPartition partition, int records)
    {
        PartitionLog log = manager.Get(partition) ?? manager.GetOrCreate(partition, TopicId, LogConfig.Default);
        for (int i = 0; i < records; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        }

        log.UpdateHighWatermark(log.LogEndOffset);
    }

    private LogManager Open(params string[] names) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [.. names.Select(name => _root.Combine(name))],
        Context = new StorageContext(_clock, new Random(7)) { Disk = _disk, Background = static work => work() },
        OnDirectoryFailure = directory => _failed.Add(directory.DirectoryPath),
    });
}
