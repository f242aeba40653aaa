using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Elections;

/// <summary>Which epoch a broker claims after a kill. It had epoch 9, and two unflushed records in each of many logs.</summary>
public sealed class KilledBrokerTests : IDisposable
{
    private const int Logs = 70;

    private static readonly TopicPartition Last = new("t", Logs - 1);
    private static readonly string Home = LogDirectory.FullPath("/data");
    private static readonly string Folder = Path.Combine(Home, Last.ToString());

    private readonly DirectoryInfo _temporary = Directory.CreateTempSubdirectory();

    public void Dispose() => _temporary.Delete(recursive: true);

    [Theory]
    [InlineData("nothing", 9)]
    [InlineData("topic deleted", 9)]
    [InlineData("truncated as a follower", 9)]
    [InlineData("killed again before registering", 9)]
    [InlineData("end lost", -1)]
    [InlineData("folder lost", -1)]
    [InlineData("other records restored", -1)]
    [InlineData("disk failed", -1)]
    [InlineData("repair unfinished", -1)]
    [InlineData("memory lost", -1)]
    [Slow]
    public void Only_logs_that_reach_their_remembered_ends_count_as_whole(string happened, long epoch)
    {
        Assert.Equal(epoch, EpochAfter(happened, new NodeMemory(TimeProvider.System)));
        Assert.Equal(epoch, EpochAfter(happened, new CachedFiles(_temporary.FullName, BootId.For)));
        if (OperatingSystem.IsLinux())
        {
            Assert.Equal(epoch, EpochAfter(happened, new SharedMemory()));
        }
    }

    [Fact]
    public void A_file_from_before_the_machine_restarted_proves_nothing() =>
        Assert.Equal(-1, EpochAfter("nothing", new CachedFiles(_temporary.FullName, static _ => Guid.NewGuid())));

    [Fact]
    public void An_end_that_cannot_be_written_costs_the_proof_but_not_the_append() =>
        Assert.Equal(-1, EpochAfter("memory failed", new CachedFiles(_temporary.FullName, BootId.For)));

    [Theory]
    [InlineData("tmpfs /dev/shm tmpfs rw 0 0", false, true)]
    [InlineData("shm /dev/shm tmpfs rw 0 0", false, false)]
    [InlineData("shm /dev/shm tmpfs rw 0 0", true, true)]
    [InlineData("shm /dev/shm tmpfs rw 0 0|tmpfs /dev/shm tmpfs rw 0 0", false, true)]
    [InlineData("/dev/sda1 /dev/shm ext4 rw 0 0", true, false)]
    [InlineData("tmpfs /run tmpfs rw 0 0", false, false)]
    public void Shared_memory_is_used_only_if_it_outlasts_the_container(string mounts, bool isInPod, bool isUsed) =>
        Assert.Equal(isUsed, SharedMemory.IsLasting(mounts.Split('|'), isInPod));

    [Fact]
    public void Blocks_are_deleted_a_week_after_their_last_use()
    {
        var memory = new CachedFiles(_temporary.FullName, BootId.For);
        using IDiskFile running = memory.Create("ends-running");
        Array.ForEach(["ends-gone", "foreign"], name => memory.Create(name).Dispose());
        Array.ForEach(_temporary.GetFiles(), static file => file.LastWriteTimeUtc -= TimeSpan.FromDays(8));
        memory.Create("ends-killed").Dispose();

        memory.Tidy("ends-", "ends-running");
        memory.Tidy("ends-", "ends-neighbour");

        Assert.Equal(["ends-killed", "ends-running", "foreign"], _temporary.GetFiles().Select(static file => file.Name).Order());
    }

    private static long EpochAfter(string happened, IHostMemory memory)
    {
        var disk = new MemoryDisk(TimeProvider.System);
        disk.CreateDirectory(Home);
        new MetaProperties("4L6g3nShT-eMCtK--X86sw", 1, Guid.NewGuid()).Write(disk, Home);
        var options = new LogManagerOptions
        {
            LogDirectories = [Home],
            Context = new(TimeProvider.System, new Random(1)) { Disk = disk, Background = static work => work() },
            HostMemory = memory,
        };
        using (var logs = LogManager.Open(options))
        {
            for (int index = 0; index < Logs; index++)
            {
                var log = logs.GetOrCreate(new TopicPartition(Last.Topic, index), Guid.AllBitsSet, LogConfig.Default);
                logs.Ends.Begin(9);
                log.Follow(2);
                Assert.Equal(ErrorCode.None, log.AppendAsFollower(Batches(2, epoch: 2), 2).ErrorCode);
            }

            BeforeKill(happened, logs);
        }

        AfterKill(happened, options);
        using var again = LogManager.Open(options);
        again.Ends.Delete();
        return again.PreviousBrokerEpoch;
    }

    private static void BeforeKill(string happened, LogManager logs)
    {
        switch (happened)
        {
            case "topic deleted":
                logs.Delete(Last);
                break;
            case "truncated as a follower":
                Assert.Equal(ErrorCode.None, logs.Get(Last)!.TruncateTo(1, 2));
                break;
            case "disk failed":
                logs.OnFailure(Home, new IOException("Input/output error"));
                break;
            case "repair unfinished":
                logs.Get(Last)!.NoteLost(true);
                break;
            case "memory failed":
                logs.Ends.Dispose();
                Assert.Equal(ErrorCode.None, logs.Get(Last)!.AppendAsFollower(Batches(3, epoch: 2).AsMemory(Batches(2, epoch: 2).Length), 2).ErrorCode);
                break;
            case "memory lost":
                logs.Ends.Delete();
                break;
        }
    }

    private static void AfterKill(string happened, LogManagerOptions options)
    {
        IDisk disk = options.Context.Disk;
        switch (happened)
        {
            case "killed again before registering":
                LogManager.Open(options).Dispose();
                break;
            case "folder lost":
                disk.DeleteDirectory(Folder);
                break;
            case "end lost" or "other records restored":
                disk.DeleteFile(Path.Combine(Folder, "leader-epoch-checkpoint"));
                using (var segment = disk.Open(Path.Combine(Folder, "00000000000000000000.log"), create: false))
                {
                    segment.SetLength(0);
                    segment.Write(happened == "end lost" ? Batches(1, epoch: 2) : Batches(3, epoch: 1), 0);
                }

                break;
        }
    }

    private static byte[] Batches(int count, int epoch) => [.. Enumerable.Range(0, count).SelectMany(offset =>
    {
        using var batch = new RecordBatchBuilder(new() { BaseOffset = offset, PartitionLeaderEpoch = epoch });
        batch.Append(1, null, new byte[5]);
        return batch.ToArray();
    })];
}
