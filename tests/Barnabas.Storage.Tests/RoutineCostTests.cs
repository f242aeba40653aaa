using Barnabas.Storage.Compaction;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Work that a node repeats for thousands of logs must leave little behind.</summary>
public sealed class RoutineCostTests
{
    [Fact]
    public void First_retention_check_leaves_no_file_open()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add();
        PartitionLog log = fixture.ReopenAfterCleanStop();
        int before = disk.NowOpen;

        Assert.Equal(0, log.DeleteOldSegments(fixture.Now));

        Assert.Equal(before, disk.NowOpen);
    }

    [Fact]
    public void Small_compaction_takes_no_large_buffer()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        fixture.Log.Fill(3);
        Assert.True(fixture.Log.RollAndCompact(fixture.Now));
        fixture.Log.Fill(3);

        long allocated = AllocatedBy(() => Assert.True(fixture.Log.RollAndCompact(fixture.Now)));

        Assert.InRange(allocated, 0, CompactionOptions.Default.BufferBytes / 2);
    }

    [Fact]
    public void Search_for_strays_copies_no_other_names()
    {
        const int Partitions = 200;
        using var directory = new TemporaryDirectory();
        for (int i = 0; i < Partitions; i++)
        {
            Directory.CreateDirectory(directory.Combine($"orders-{i}"));
        }

        Directory.CreateDirectory(directory.Combine($"orders-7.{new string('a', 32)}-stray"));
        Action search = () => Assert.Equal(7, Assert.Single(StrayDirectories.In(FileDisk.Instance, directory.Path)).Partition.Partition);
        search();

        Assert.InRange(AllocatedBy(search), 0, 32 * Partitions);
    }

    private static long AllocatedBy(Action work)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
