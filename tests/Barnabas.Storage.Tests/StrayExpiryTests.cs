using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class StrayExpiryTests
{
    [Theory]
    [InlineData(true, 6, "", true)]
    [InlineData(true, 8, "", false)]
    [InlineData(true, 8, "paused", true)]
    [InlineData(true, 8, "unmarked", true)]
    [InlineData(true, 0, "full", false)]
    [InlineData(true, 0, "full paused", true)]
    [InlineData(false, 0, "full", true)]
    [InlineData(false, 8, "", false)]
    [InlineData(false, 8, "paused", true)]
    public void Stray_of_a_partition_that_has_left_expires_unless_the_cleanup_is_paused(bool isWholeLog, int days, string state, bool stays)
    {
        using var files = new TemporaryDirectory();
        var disk = new FaultyDisk();
        var storage = new StorageContext(TimeProvider.System, new Random(1)) { Disk = disk, Background = static work => work() };
        using var logs = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [files.Path],
            Context = storage,
            InitialTaskDelayMs = 0,
            IsCleanupPaused = () => state.Contains("paused"),
        });
        PartitionLog log = logs.GetOrCreate(new TopicPartition("orders", 0), Guid.AllBitsSet, new LogConfig());
        log.AppendAsLeader(Batch.Of(1), 0);
        log.Flush();
        logs.SetAside(log.TopicPartition, out string? stray);
        if (state != "unmarked")
        {
            disk.ReplaceFile(Path.Combine(stray!, Salvage.ExpiryMarker), "");
        }

        if (!isWholeLog)
        {
            disk.DeleteFile(Path.Combine(stray!, "partition.metadata"));
        }

        if (state.Contains("full"))
        {
            disk.Usable = 0;
            logs.Directories[0].Room.OnRefused(bytes: 1);
        }

        logs.Tick(storage.Now + (long)TimeSpan.FromDays(days).TotalMilliseconds);

        Assert.Equal(stays, disk.DirectoryExists(stray!));
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    public void Start_warns_of_a_stray_unless_it_is_a_removed_replica_that_expires(bool isWholeLog, bool expires, bool warns)
    {
        using var files = new TemporaryDirectory();
        using var log = new LogLines();
        string stray = Directory.CreateDirectory(Path.Combine(files.Path, $"orders-0.{Guid.Empty:N}-stray")).FullName;
        File.WriteAllText(Path.Combine(stray, isWholeLog ? "partition.metadata" : "00000000000000000000.log"), "");
        if (expires)
        {
            File.WriteAllText(Path.Combine(stray, Salvage.ExpiryMarker), "");
        }

        var storage = new StorageContext(TimeProvider.System, new Random(1)) { Logger = log };
        using var logs = LogManager.Open(new LogManagerOptions { LogDirectories = [files.Path], Context = storage });

        Assert.Equal(warns, log.Texts.Exists(static line => line.Contains("may be the only copies")));
    }
}
