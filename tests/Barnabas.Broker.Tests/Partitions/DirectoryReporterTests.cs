using Barnabas.Broker.Replication;
using Barnabas.Broker.Tests.Background;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Partitions;

public sealed class DirectoryReporterTests
{
    [Fact]
    public void Report_that_reached_no_controller_is_repeated_at_the_next_change()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        var directory = Guid.NewGuid();
        disk.CreateDirectory("/data");
        new MetaProperties(InMemoryController.Identity.ClusterId, InMemoryController.NodeId, directory).Write(disk, "/data");
        using var logs = LogManager.Open(new() { LogDirectories = ["/data"], Context = new(TimeProvider.System, new Random(1)) { Disk = disk } });
        logs.GetOrCreate(new("orders", 0), Guid.NewGuid(), LogConfig.Default);
        var controller = new InMemoryController();
        var log = new LogLines();
        controller.Published = new DirectoryReporter(InMemoryController.NodeId, () => controller.Image.Cluster.Broker(InMemoryController.NodeId)!.Epoch, new(), new(), logs, new(InMemoryController.NodeId, logs, static _ => { }), controller, TestTasks.On(TimeProvider.System), log).OnMetadataChange;

        controller.IsUnavailable = true;
        controller.Create("orders");
        Assert.NotEqual(directory, DirectoryOfOrders());
        Assert.Single(log.Texts);

        controller.IsUnavailable = false;
        controller.Create("bills");
        Assert.Equal(directory, DirectoryOfOrders());

        Guid DirectoryOfOrders() => controller.Image.Topics.Partition("orders", 0)!.DirectoryOf(InMemoryController.NodeId);
    }
}
