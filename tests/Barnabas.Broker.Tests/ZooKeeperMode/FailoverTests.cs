using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>What the controller does about brokers and disks in ZooKeeper mode. The simulation has the same at random.</summary>
[Slow]
public sealed class FailoverTests
{
    [Fact]
    public async Task A_leader_whose_session_expires_is_replaced_and_follows()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("orders", 1, 2);
        await site.ProduceAsync(1, "orders");

        await site.ExpireAsync(1);
        Assert.Equal(1, await site.ProduceAsync(2, "orders"));
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Topics.Partition("orders", 0) is { Leader: 2, Isr.Length: 2 });
    }

    [Fact]
    public async Task A_leader_that_comes_back_empty_while_there_is_no_controller_does_not_lead()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("orders", 2, 1);
        await site.ProduceAsync(2, "orders");
        await site.Tool.SendAsync(Operation.Multi(Operation.Delete("/controller"), Operation.Create("/controller", """{"brokerid":9}"""u8.ToArray())));

        await site[2].KillAsync();
        await site.ExpireAsync(2);
        Directory.Delete(site.DirectoryOf("2"), recursive: true);
        Task starting = site.StartBrokerAsync(2, "zookeeper.session.timeout.ms=3000", "zookeeper.connection.timeout.ms=60000");
        await Wait.UntilAsync(async () => await site.GetAsync("/brokers/ids/2") is not null);
        await site.DeleteAllAsync("/controller");
        await starting;

        Assert.Equal(1, await site.ProduceAsync(1, "orders"));
    }

    [Fact]
    public async Task The_best_log_leads_when_the_last_replica_in_sync_comes_back_empty()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 3);
        await site.CreateTopicAsync("orders", 2, 3);
        await site.ProduceAsync(2, "orders");
        await site[3].StopAsync();
        await site[2].StopAsync();
        Directory.Delete(site.DirectoryOf("2"), recursive: true);

        await site.StartBrokerAsync(3);
        await site.StartBrokerAsync(2);

        Assert.Equal(1, await site.ProduceAsync(3, "orders"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_short_log_that_comes_back_alone_waits_for_the_other_or_the_operator(bool goesOn)
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 3);
        await site.CreateTopicAsync("orders", 2, 3);
        await site.ProduceAsync(2, "orders");
        await site[3].StopAsync();
        await site[2].StopAsync();
        Directory.Delete(Path.Combine(site.DirectoryOf("2"), "orders-0"), recursive: true);

        await site.StartBrokerAsync(2);
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Topics.Partition("orders", 0)!.IsLastInSyncDoubted);
        if (goesOn)
        {
            await ZooKeeperSite.CallAsync(site[1], new ElectLeadersRequest { ElectionType = 1, TopicPartitions = null }, 2);
            Assert.Equal(0, await site.ProduceAsync(2, "orders"));
        }
        else
        {
            await site.StartBrokerAsync(3);
            Assert.Equal(1, await site.ProduceAsync(3, "orders"));
        }
    }

    [Fact]
    public async Task The_replicas_on_a_failed_disk_are_led_by_others()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.StartBrokerAsync(2, $"log.dirs={site.DirectoryOf("a")},{site.DirectoryOf("b")}");
        await site.SetAsync("/config/topics/lost", """{"config":{"internal.segment.bytes":"100"}}""");
        await site.SetAsync("/brokers/topics/lost", """{"partitions":{"0":[2,1]}}""");
        await site.ProduceAsync(2, "lost");
        await site.CreateTopicAsync("kept", 2, 1);
        await site.ProduceAsync(2, "kept");

        Directory.Delete(site.DirectoryOf("a/lost-0"), recursive: true);
        await ZooKeeperSite.CallAsync(site[2], EmbeddedBroker.ProduceRequestOf("lost", 0, "x"), 9);
        Assert.Equal(1, await site.ProduceAsync(1, "lost"));
        Assert.Equal(1, await site.ProduceAsync(2, "kept"));
    }

    [Fact]
    public async Task A_replica_moves_to_a_broker_with_a_failed_disk()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.StartBrokerAsync(2, $"log.dirs={site.DirectoryOf("a")},{site.DirectoryOf("b")}");
        await site.SetAsync("/config/topics/lost", """{"config":{"internal.segment.bytes":"100"}}""");
        await site.SetAsync("/brokers/topics/lost", """{"partitions":{"0":[2,1]}}""");
        await site.ProduceAsync(2, "lost");
        await site.CreateTopicAsync("moved", 1);
        await site.ProduceAsync(1, "moved");
        Directory.Delete(site.DirectoryOf("a/lost-0"), recursive: true);
        await ZooKeeperSite.CallAsync(site[2], EmbeddedBroker.ProduceRequestOf("lost", 0, "x"), 9);
        await site.ProduceAsync(1, "lost");

        await site.SetAsync("/admin/reassign_partitions", """{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[2]}]}""");

        Assert.Equal(1, await site.ProduceAsync(2, "moved"));
    }

    [Theory]
    [InlineData("/config/topics/orders")]
    [InlineData("/config/brokers/<default>")]
    public async Task A_new_controller_notices_a_dead_leader_and_elects_uncleanly_once_that_is_allowed(string settings)
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("orders", 2, 1);
        await site.ProduceAsync(2, "orders");
        await site[1].StopAsync();
        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition("orders", 0) is { Isr: [2] });
        await site[2].KillAsync();
        await site.ExpireAsync(2);

        await site.StartBrokerAsync(1);
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Topics.Partition("orders", 0) is { Leader: -1 });
        await site.SetAsync(settings, """{"version":1,"config":{"unclean.leader.election.enable":"true"}}""");

        Assert.Equal(1, await site.ProduceAsync(1, "orders"));
    }

    [Fact]
    public async Task A_former_controller_cannot_have_a_log_deleted()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        var order = new StopReplicaRequest { ControllerEpoch = 0, TopicStates = [new() { TopicName = "orders", PartitionStates = [new() { DeletePartition = true }] }] };
        Assert.Equal(ErrorCode.StaleControllerEpoch, (await ZooKeeperSite.CallAsync(site[1], order, 4)).ErrorCode);
        (order.ControllerEpoch, order.BrokerEpoch) = (1, 1);
        Assert.Equal(ErrorCode.StaleBrokerEpoch, (await ZooKeeperSite.CallAsync(site[1], order, 4)).ErrorCode);
    }

    [Fact]
    public async Task A_change_of_the_isr_whose_reply_was_lost_succeeds_again()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.SetAsync("/brokers/ids/2", $$"""{"endpoints":["PLAINTEXT://127.0.0.1:{{Ports.Next()}}"]}""");
        await site.CreateTopicAsync("orders", 1, 2);
        var request = new AlterPartitionRequest
        {
            BrokerId = 1,
            BrokerEpoch = site[1].Image.Cluster.Brokers[1].Epoch,
            Topics = [new() { TopicId = site[1].Image.Topics.Find("orders")!.Id, Partitions = [new() { NewIsr = [1] }] }],
        };

        await ZooKeeperSite.CallAsync(site[1], request, 2);
        var again = (await ZooKeeperSite.CallAsync(site[1], request, 2)).Topics[0].Partitions[0];
        Assert.Equal((ErrorCode.None, 1), (again.ErrorCode, again.PartitionEpoch));
    }
}
