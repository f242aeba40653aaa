using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Broker.Topics;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Topics;

/// <summary>The replicas and <c>min.insync.replicas</c> of clusters that set neither.</summary>
public sealed class DefaultReplicasTests
{
    private const string Minimum = "min.insync.replicas";
    private const string Offsets = "__consumer_offsets";

    [Theory]
    [InlineData(1, 1, "1")]
    [InlineData(2, 2, "1")]
    [InlineData(4, 3, "2")]
    public async Task All_topics_fit_the_cluster(int brokers, int replicas, string minimum)
    {
        await using var site = await QuorumSite.StartWithDefaultReplicasAsync();
        KafkaBroker last = (await StartBrokersAsync(site, brokers, "offsets.topic.num.partitions=1"))[^1];
        await using var admin = ZooKeeperSite.AdminOf(last);

        var created = (await admin.CreateTopicsAsync([new NewTopic("orders")])).EnsureSuccess()["orders"];
        await AskForAsync(last, "clicks", Offsets);

        Assert.Equal(minimum, created.Configs!.Value.Single(static entry => entry.Name == Minimum).Value);
        foreach (string topic in (string[])["orders", "clicks", Offsets])
        {
            Assert.Equal(replicas, site.PartitionOf(topic).Replicas.Length);
            var described = await DescribeAsync(last, ConfigResource.Topic(topic), Minimum);
            Assert.Equal((minimum, true), (described.Value, described.IsDefault));
        }

        Assert.Equal($"{replicas}", (await DescribeAsync(last, ConfigResource.Broker(brokers), "default.replication.factor")).Value);
    }

    [Fact]
    public async Task Last_of_three_replicas_acknowledges_nothing_but_last_of_two_does()
    {
        await using var site = await QuorumSite.StartWithDefaultReplicasAsync();
        KafkaBroker[] brokers = await StartBrokersAsync(site, 3);
        await QuorumSite.CreateTopicAsync(brokers[0], "three", 1, 2, 3);
        await QuorumSite.CreateTopicAsync(brokers[0], "two", 1, 2);

        await brokers[2].StopAsync();
        await QuorumSite.UntilWrittenAsync(brokers[0], "three");
        await brokers[1].StopAsync();
        await QuorumSite.UntilWrittenAsync(brokers[0], "two");

        await Wait.UntilAsync(async () => await QuorumSite.ProduceAsync(brokers[0], "three") == ErrorCode.NotEnoughReplicas);
        Assert.Equal([2], site.PartitionOf("three").EligibleLeaderReplicas.ToArray());
    }

    [Fact]
    public async Task Leader_with_a_lower_minimum_in_its_file_leaves_no_replica_eligible()
    {
        await using var site = await QuorumSite.StartWithDefaultReplicasAsync();
        KafkaBroker leader = await site.StartBrokerAsync(1, settings: $"{Minimum}=1");
        KafkaBroker[] followers = [await site.StartBrokerAsync(2), await site.StartBrokerAsync(3)];
        await QuorumSite.CreateTopicAsync(leader, "orders", 1, 2, 3);

        await followers[0].StopAsync();
        await followers[1].StopAsync();

        await QuorumSite.UntilWrittenAsync(leader, "orders");
        Assert.Empty(site.PartitionOf("orders").EligibleLeaderReplicas);
    }

    [Fact]
    public async Task Topic_takes_writes_while_it_waits_for_further_replicas()
    {
        await using var site = await QuorumSite.StartWithDefaultReplicasAsync();
        KafkaBroker[] brokers = await StartBrokersAsync(site, 3);
        await QuorumSite.CreateTopicAsync(brokers[0], "orders", 1);
        await brokers[1].StopAsync();
        await brokers[2].StopAsync();

        var move = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "orders", Partitions = [new() { Replicas = [1, 2, 3] }] }] };
        await ZooKeeperSite.CallAsync(brokers[0], move, 0);
        await QuorumSite.UntilAsync(() => brokers[0].Image.Topics.Partition("orders", 0)!.Replicas.Length == 3);

        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(brokers[0], "orders"));
        Assert.Equal("1", (await DescribeAsync(brokers[0], ConfigResource.Topic("orders"), Minimum)).Value);
    }

    [Fact]
    public async Task ZooKeeper_mode_counts_a_stopped_broker_that_has_replicas()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 3);
        await site.CreateTopicAsync("orders", 1, 2, 3);
        await site[3].StopAsync();
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Cluster.Broker(3) is null);

        await AskForAsync(site[1], "clicks");

        Assert.Equal([1, 2, 3], site[1].Image.Topics.Partition("clicks", 0)!.Replicas.Order());
        Assert.Equal("2", (await DescribeAsync(site[1], ConfigResource.Topic("clicks"), Minimum)).Value);
    }

    [Fact]
    public async Task Internal_topic_waits_for_the_brokers_that_the_default_factor_announces()
    {
        await using var site = await QuorumSite.StartWithDefaultReplicasAsync();
        KafkaBroker broker = await site.StartBrokerAsync(1, settings: "default.replication.factor=3");

        var found = await ZooKeeperSite.CallAsync(broker, new FindCoordinatorRequest { Key = "billing" }, 3);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, found.ErrorCode);
        Assert.Null(site.Controller.Image.Topics.Find(Offsets));
    }

    [Theory]
    [InlineData("__transaction_state", 1, "1 1")]
    [InlineData("__transaction_state", 2, "2 1")]
    [InlineData("__transaction_state", 3, "3 2")]
    [InlineData("__transaction_state", 3, "2 2", "transaction.state.log.replication.factor=2")]
    [InlineData("__transaction_state", 3, "3 1", "transaction.state.log.min.isr=1")]
    [InlineData("__share_group_state", 1, "1 1")]
    [InlineData("__share_group_state", 3, "3 2", "offsets.topic.replication.factor=1")]
    [InlineData("_schemas", 2, "2 1")]
    [InlineData("_schemas", 1, "3 2", "offsets.topic.replication.factor=3")]
    public void Internal_topic_follows_the_brokers_unless_its_keys_are_set(string name, short brokers, string expected, params string[] settings)
    {
        var properties = settings.Append("node.id=1").Select(static line => line.Split('='))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);

        var topic = InternalTopicSettings.Find(name, BrokerConfiguration.Parse(properties), brokers)!;

        Assert.Equal(expected, $"{topic.ReplicationFactor} {topic.Configs.Single(static config => config.Name == Minimum).Value}");
    }

    private static async Task<KafkaBroker[]> StartBrokersAsync(QuorumSite site, int count, params string[] settings)
    {
        var brokers = new KafkaBroker[count];
        for (int id = 1; id <= count; id++)
        {
            brokers[id - 1] = await site.StartBrokerAsync(id, settings: settings);
        }

        return brokers;
    }

    /// <summary>Asks for the topics' metadata, which creates them.</summary>
    private static Task AskForAsync(KafkaBroker broker, params string[] topics) => Wait.UntilAsync(async () =>
    {
        var request = new MetadataRequest { Topics = [.. topics.Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name })] };
        await ZooKeeperSite.CallAsync(broker, request, 9);
        return topics.All(topic => broker.Image.Topics.Find(topic) is not null);
    });

    private static async Task<Client.Administration.Configs.ConfigEntry> DescribeAsync(KafkaBroker broker, ConfigResource resource, string key)
    {
        await using var admin = ZooKeeperSite.AdminOf(broker);
        Client.Administration.Configs.ConfigEntry? entry = null;

        // The client may ask a broker that has not heard of the topic yet.
        await Wait.UntilAsync(async () =>
        {
            var described = (await admin.DescribeConfigsAsync([resource]))[resource];
            entry = described.IsSuccess ? described.Value.Find(key) : null;
            return entry is not null;
        });
        return entry!;
    }
}
