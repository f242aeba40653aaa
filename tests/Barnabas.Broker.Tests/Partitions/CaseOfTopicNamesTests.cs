using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Partitions;

/// <summary>Topics whose names differ only in case, on file systems that tell them apart and on those that do not.</summary>
[Slow]
public sealed class CaseOfTopicNamesTests
{
    [Fact]
    public async Task Controller_on_a_file_system_that_ignores_case_refuses_colliding_and_reserved_names()
    {
        await using var site = await QuorumSite.StartAsync(OnWindows);
        var broker = await site.StartBrokerAsync(1, adjust: OnWindows);
        await QuorumSite.CreateTopicAsync(broker, "Orders", 1);

        var results = await CreateAsync(broker, "orders", "aux.events", "__Consumer_Offsets", "Bills", "BILLS", "con", "Orders.");
        var automatic = await ZooKeeperSite.CallAsync(broker, new MetadataRequest { Topics = [new() { Name = "ORDERS" }], AllowAutoTopicCreation = true }, 9);

        Assert.Equal(["Bills", "con", "Orders."], results.Where(static topic => topic.ErrorCode == ErrorCode.None).Select(static topic => topic.Name));
        Assert.Equal(4, results.Count(static topic => topic.ErrorCode == ErrorCode.InvalidTopicException));
        Assert.Contains("collides with topic 'Orders', because the file system", results[0].ErrorMessage);
        Assert.Contains("Windows reserves file names that begin with 'aux.'", results[1].ErrorMessage);
        Assert.Equal(ErrorCode.InvalidTopicException, automatic.Topics[0].ErrorCode);

        await DeleteAsync(broker, "Orders");
        await QuorumSite.CreateTopicAsync(broker, "orders", 1);
        await QuorumSite.UntilWrittenAsync(broker, "orders");
    }

    [Fact]
    public async Task Only_the_broker_that_ignores_case_keeps_the_second_topic_offline_until_the_first_is_deleted()
    {
        await using var site = await QuorumSite.StartAsync();
        var linux = await site.StartBrokerAsync(1);
        var windows = await site.StartBrokerAsync(2, adjust: OnWindows);
        foreach (string topic in (string[])["Bills", "bills", "aux.events"])
        {
            await QuorumSite.CreateTopicAsync(linux, topic, 1);
            await QuorumSite.UntilWrittenAsync(linux, topic);
        }

        await QuorumSite.CreateTopicAsync(windows, "Orders", 2);
        await QuorumSite.UntilWrittenAsync(windows, "Orders");
        await QuorumSite.CreateTopicAsync(windows, "orders", 2);
        await QuorumSite.UntilAsync(() => windows.Partitions.Find("orders", 0, out _) == ErrorCode.KafkaStorageError);
        await QuorumSite.UntilWrittenAsync(windows, "Orders");
        Assert.Equal((1, 1, 2), (EndOf(linux, "Bills"), EndOf(linux, "bills"), EndOf(windows, "Orders")));

        await DeleteAsync(windows, "Orders");
        await QuorumSite.UntilWrittenAsync(windows, "orders");
        Assert.Equal(1, EndOf(windows, "orders"));
    }

    [Fact]
    public async Task In_zookeeper_mode_a_colliding_topic_is_refused_or_stays_offline_across_a_restart()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        site.Disk = new WindowsDisk(FileDisk.Instance);
        await site.StartBrokerAsync(1);
        await site.CreateTopicAsync("Orders", 1);
        await site.ProduceAsync(1, "Orders");
        Assert.Equal(ErrorCode.InvalidTopicException, (await CreateAsync(site[1], "orders"))[0].ErrorCode);

        await site.SetAsync("/brokers/topics/orders", """{"partitions":{"0":[1]}}""");
        await QuorumSite.UntilAsync(() => site[1].Partitions.Find("orders", 0, out _) == ErrorCode.KafkaStorageError);
        await site.StartBrokerAsync(1);
        await QuorumSite.UntilAsync(() => site[1].Partitions.Find("orders", 0, out _) == ErrorCode.KafkaStorageError);
        await DeleteAsync(site[1], "orders");
        await site.UntilGoneAsync("/brokers/topics/orders");

        Assert.Equal(1, await site.ProduceAsync(1, "Orders"));
    }

    [Fact]
    public async Task Directory_that_has_the_records_of_the_other_topic_is_not_set_aside()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        await using var site = await QuorumSite.StartAsync();
        var broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk });
        await QuorumSite.CreateTopicAsync(broker, "Orders", 1);
        await QuorumSite.CreateTopicAsync(broker, "orders", 1);
        await QuorumSite.UntilWrittenAsync(broker, "orders");
        await broker.StopAsync();
        string data = Path.GetFullPath(QuorumSite.DataDirectory);
        disk.DeleteDirectory(Path.Combine(data, "Orders-0"));
        disk.MoveDirectory(Path.Combine(data, "orders-0"), Path.Combine(data, "Orders-0"));

        broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = new WindowsDisk(disk) });
        await QuorumSite.UntilAsync(() => broker.Partitions.Find("Orders", 0, out _) == ErrorCode.KafkaStorageError);

        Assert.Equal(["Orders-0"], disk.Directories(data));
        Assert.NotEqual(0, disk.FileLength(Path.Combine(data, "Orders-0", "00000000000000000000.log")));
    }

    private static BrokerOptions OnWindows(BrokerOptions options) =>
        options with { Disk = new WindowsDisk(options.Disk) { Scanner = new(1), Time = TimeProvider.System } };

    private static int EndOf(KafkaBroker broker, string topic) => (int)broker.Partitions.FindTopic(topic, Guid.Empty)!.Find(0)!.Log.LogEndOffset;

    private static async Task<List<CreateTopicsResponse.CreatableTopicResult>> CreateAsync(KafkaBroker broker, params string[] names)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 30_000 };
        request.Topics.AddRange(names.Select(static name => new CreateTopicsRequest.CreatableTopic { Name = name, NumPartitions = 1, ReplicationFactor = 1 }));
        return (await ZooKeeperSite.CallAsync(broker, request, 5)).Topics;
    }

    private static async Task DeleteAsync(KafkaBroker broker, string topic) => Assert.Equal(
        ErrorCode.None,
        (await ZooKeeperSite.CallAsync(broker, new DeleteTopicsRequest { TopicNames = [topic], TimeoutMs = 30_000 }, 5)).Responses[0].ErrorCode);
}
