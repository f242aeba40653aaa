using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>More partitions than files may be open: everything works on, and what is in use stays open.</summary>
public sealed class OpenFilesTests : IDisposable
{
    private const int Limit = 8;

    private static readonly int Partitions = Tier.Choose(20, 50, 50);

    private readonly TemporaryDirectory _root = new();
    private readonly FaultyDisk _disk = new();
    private readonly LogLines _lines = new();

    public void Dispose() => _root.Dispose();

    [Fact]
    public void More_logs_than_open_files_are_written_read_rolled_and_loaded()
    {
        StorageContext context = Context(Limit);
        using (LogManager manager = Open(context))
        {
            for (int round = 0; round < 3; round++)
            {
                foreach (int partition in Enumerable.Range(0, Partitions))
                {
                    PartitionLog log = manager.GetOrCreate(new TopicPartition("t", partition), Guid.Empty, LogConfig.Default);
                    Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1, prefix: $"{partition}-{round}-"), 0).ErrorCode);
                    Assert.Equal(ErrorCode.None, log.Roll());
                }
            }

            AssertWhole(manager);
            Assert.InRange(context.OpenFiles.Count, 1, Limit);
            Assert.InRange(_disk.MostOpen, 1, Limit + 2);
            manager.Shutdown(1);
        }

        Assert.Equal(0, _disk.NowOpen);
        using LogManager again = Open(Context(Limit));
        AssertWhole(again);
    }

    [Fact]
    public void File_in_use_stays_open_whatever_else_is_opened()
    {
        StorageContext context = Context(Limit);
        using LogManager manager = Open(context);
        PartitionLog read = manager.GetOrCreate(new TopicPartition("read", 0), Guid.Empty, LogConfig.Default);
        byte[] batch = Batch.Of(1);
        read.AppendAsLeader(batch, 0);
        using FileRecords records = read.Read(0, int.MaxValue, minOneMessage: true, long.MaxValue).Records!;

        foreach (int partition in Enumerable.Range(0, Partitions))
        {
            manager.GetOrCreate(new TopicPartition("t", partition), Guid.Empty, LogConfig.Default).AppendAsLeader(Batch.Of(1), 0);
        }

        Assert.False(records.Handle!.IsClosed);
        byte[] bytes = new byte[records.Length];
        Assert.Equal(batch.Length, records.Read(0, bytes));
        Assert.Equal(batch, bytes);
    }

    [Fact]
    public void Process_out_of_descriptors_closes_idle_files_and_goes_on()
    {
        StorageContext context = Context(limit: 1000);
        using LogManager manager = Open(context);
        _disk.MayBeOpen = 40;

        foreach (int partition in Enumerable.Range(0, 3 * Partitions))
        {
            PartitionLog log = manager.GetOrCreate(new TopicPartition("t", partition), Guid.Empty, LogConfig.Default);
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        }

        Assert.True(Assert.Single(manager.Directories).IsOnline);
        Assert.Contains(_lines.Texts, static line => line.Contains("fewer files of partitions are kept open", StringComparison.Ordinal));
    }

    [Fact]
    public void Process_without_any_descriptor_refuses_appends_and_keeps_the_directory()
    {
        using LogManager manager = Open(Context(Limit));
        PartitionLog log = manager.GetOrCreate(new TopicPartition("t", 0), Guid.Empty, LogConfig.Default);
        _disk.MayBeOpen = 0;

        Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        Assert.Throws<IOException>(() => manager.GetOrCreate(new TopicPartition("t", 1), Guid.Empty, LogConfig.Default));
        manager.CheckpointHighWatermarks();
        Assert.True(Assert.Single(manager.Directories).IsOnline);

        _disk.MayBeOpen = int.MaxValue;
        Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1), 0).ErrorCode);
        Assert.Equal(ErrorCode.None, manager.GetOrCreate(new TopicPartition("t", 1), Guid.Empty, LogConfig.Default).AppendAsLeader(Batch.Of(1), 0).ErrorCode);
    }

    [Fact]
    public async Task Files_are_opened_closed_and_used_by_many_threads()
    {
        const int Count = 20;
        OpenFiles files = Files.Of(_disk, limit: 3);
        SegmentFile[] all = [.. Enumerable.Range(0, Count).Select(i => new SegmentFile(files, _root.Combine($"{i}.log")))];
        await Task.WhenAll(Enumerable.Range(0, 4).Select(thread => Task.Run(() =>
        {
            var random = new Random(thread);
            Span<byte> found = stackalloc byte[1];
            for (int i = 0; i < 5000; i++)
            {
                int one = random.Next(Count);
                using SegmentFile.Use use = all[one].Open();
                use.File.Write([(byte)one], 0);
                Assert.Equal(1, use.File.Read(found, 0));
                Assert.Equal(one, found[0]);
            }
        })));

        Assert.InRange(files.Count, 1, 3);
        foreach (SegmentFile file in all)
        {
            file.Close();
            Assert.False(file.TryAcquire(out _));
        }

        Assert.Equal((0, 0), (files.Count, _disk.NowOpen));
    }

    private static void AssertWhole(LogManager manager)
    {
        foreach (int partition in Enumerable.Range(0, Partitions))
        {
            PartitionLog log = manager.Get(new TopicPartition("t", partition))!;
            Assert.Equal([(0, $"{partition}-0-0"), (1, $"{partition}-1-0"), (2, $"{partition}-2-0")], LogFixture.ReadAll(log));
        }
    }

    private StorageContext Context(int limit) =>
        new(TimeProvider.System, new Random(1)) { Disk = _disk, Logger = _lines, MaxOpenFiles = limit, Background = static work => work() };

    private LogManager Open(StorageContext context) => LogManager.Open(new LogManagerOptions { LogDirectories = [_root.Combine("data")], Context = context });
}
