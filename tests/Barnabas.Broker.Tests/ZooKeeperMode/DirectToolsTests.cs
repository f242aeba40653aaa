using System.Text;
using Barnabas.Broker.Lifecycle;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>Tools and people who write to ZooKeeper themselves, as they should and as they should not.</summary>
[Slow]
public sealed class DirectToolsTests
{
    private const string Orders = "/brokers/topics/orders";

    [Fact]
    public async Task A_topic_is_created_grown_moved_and_deleted_by_znodes()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.SetAsync(Orders, """{"version":1,"partitions":{"0":[1]}}""");
        await site.ProduceAsync(1, "orders");
        Guid id = site[1].Image.Topics.Find("orders")!.Id;

        // A tool from before topic ids writes the assignment without one.
        await site.SetAsync(Orders, """{"version":1,"partitions":{"1":[2],"0":[1]}}""");
        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition("orders", 1)?.Leader == 2);
        await Wait.UntilAsync(async () => (await site.GetAsync(Orders))!.Contains(KafkaUuid.ToText(id)));

        await AskAsync(site, "/admin/reassign_partitions", """{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[2,1]},{"topic":"none","partition":0,"replicas":[1]}]}""");
        await AskAsync(site, "/admin/preferred_replica_election", """{"version":1,"partitions":[{"topic":"orders","partition":0}]}""");
        Assert.Equal(1, await site.ProduceAsync(2, "orders"));

        await AskAsync(site, "/admin/reassign_partitions", "nonsense");
        await AskAsync(site, "/admin/delete_topics/orders", "");
        Assert.Null(await site.GetAsync(Orders));
        Assert.False(Directory.Exists(site.DirectoryOf("1/orders-0")) || Directory.Exists(site.DirectoryOf("2/orders-0")));
    }

    [Fact]
    public async Task An_id_that_is_erased_while_no_broker_runs_is_restored()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.CreateTopicAsync("orders", 1);
        await site.ProduceAsync(1, "orders");
        string id = KafkaUuid.ToText(site[1].Image.Topics.Find("orders")!.Id);
        await Wait.UntilAsync(async () => await site.GetAsync($"{Orders}/partitions") == id);
        await site[1].StopAsync();

        await site.SetAsync(Orders, """{"version":1,"partitions":{"0":[1]}}""");
        await site.StartBrokerAsync(1);

        Assert.Equal(1, await site.ProduceAsync(1, "orders"));
        await Wait.UntilAsync(async () => (await site.GetAsync(Orders))!.Contains(id));
    }

    [Fact]
    public async Task A_deletion_waits_for_a_dead_replica_and_keeps_the_name()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("orders", 1, 2);
        await site[2].StopAsync();
        await site.SetAsync("/admin/delete_topics/orders", "");
        await ZooKeeperSite.UntilAsync(() => !Directory.Exists(site.DirectoryOf("1/orders-0")));
        Assert.Contains("marked for deletion", (await Assert.ThrowsAnyAsync<Exception>(() => site.CreateTopicAsync("orders", 1))).Message);

        await site.StartBrokerAsync(2);
        await site.UntilGoneAsync(Orders);
        Assert.False(Directory.Exists(site.DirectoryOf("2/orders-0")));
    }

    [Fact]
    public async Task Znodes_that_are_deleted_by_mistake_cost_no_record()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.CreateTopicAsync("orders", 1);
        await site.ProduceAsync(1, "orders");
        (string topic, string cluster) = ((await site.GetAsync(Orders))!, (await site.GetAsync("/cluster/id"))!);

        await site.DeleteAllAsync(Orders);
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Topics.ByName.IsEmpty);
        await site.DeleteAllAsync("/cluster");
        Assert.Contains("The logs are untouched", (await Assert.ThrowsAsync<IOException>(() => site[1].Failed)).Message);

        await site.SetAsync("/cluster", "");
        await site.SetAsync("/cluster/id", cluster);
        await site.StartBrokerAsync(1);
        await site.SetAsync(Orders, topic);
        Assert.Equal(1, await site.ProduceAsync(1, "orders"));
    }

    [Theory]
    [InlineData("{version:1}")]
    [InlineData("""{"version":1,"config":{"retention.ms":"for ever"}}""")]
    public async Task Unreadable_settings_stop_a_start_but_not_a_failover(string settings)
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("orders", 2, 1);
        await site.SetAsync("/config/topics/orders", """{"version":1,"config":{"retention.ms":86400000000000}}""");
        await ZooKeeperSite.UntilAsync(() => !site[1].Image.Configurations.OfTopic("orders").IsEmpty);
        await site.SetAsync("/config/topics/orders", settings);

        Assert.Contains("/config/topics/orders in ZooKeeper cannot be read", (await Assert.ThrowsAsync<BrokerStartException>(() => site.StartBrokerAsync(2))).Message);
        await site.ProduceAsync(1, "orders");
        Assert.Equal("86400000000000", site[1].Image.Configurations.OfTopic("orders")["retention.ms"]);
    }

    [Fact]
    public async Task A_kraft_node_shows_its_metadata_as_znodes_and_refuses_writes()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        string address = $"127.0.0.1:{Ports.Next()}";
        KafkaBroker node = await site.StartBrokerAsync(1, "zookeeper.connect=", $"barnabas.zookeeper.listener={address}");
        var fired = new TaskCompletionSource<string>();
        await using var tool = new ZooKeeperClient(new ZooKeeperClientOptions(ConnectString.Parse(address))
        {
            Threads = Threads.System,
            OnEvent = seen => _ = seen.Path.Length > 0 && fired.TrySetResult(seen.Path),
        });

        Assert.Contains($"127.0.0.1:{node.Listeners[0].Port}", await GetAsync("/brokers/ids/1"));
        Assert.Contains("\"brokerid\":1", await GetAsync("/controller"));
        Assert.Empty((await tool.SendAsync(Operation.GetChildren("/brokers/topics", watch: true))).Children);
        await site.CreateTopicAsync("orders", 1);
        Assert.Equal("/brokers/topics", await fired.Task);
        Assert.Contains("\"isr\":[1]", await GetAsync($"{Orders}/partitions/0/state"));
        Assert.Equal(KeeperError.NotReadOnly, (await tool.SendAsync(Operation.Create("/admin/delete_topics/orders"))).Error);

        async Task<string> GetAsync(string path) => Encoding.UTF8.GetString((await tool.SendAsync(Operation.GetData(path))).Data!);
    }

    private static async Task AskAsync(ZooKeeperSite site, string path, string request)
    {
        await site.SetAsync(path, request);
        await site.UntilGoneAsync(path);
    }
}
