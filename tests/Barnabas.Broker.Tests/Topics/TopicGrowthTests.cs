using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Broker.Topics;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using ConfigAlteration = Barnabas.Client.Administration.Configs.ConfigAlteration;
using ConfigResource = Barnabas.Client.Administration.Configs.ConfigResource;

namespace Barnabas.Broker.Tests.Topics;

public sealed class TopicGrowthTests
{
    private const string Topic = "__transaction_state";

    [Fact]
    public async Task Topic_gains_its_replicas_and_its_minimum_when_late_brokers_join()
    {
        await using var site = await QuorumSite.StartAsync();
        KafkaBroker first = await StartAsync(1);
        await Wait.UntilAsync(async () =>
        {
            await ZooKeeperSite.CallAsync(first, new FindCoordinatorRequest { Key = "billing", KeyType = 1 }, 3);
            return first.Image.Topics.Find(Topic) is not null;
        });
        Assert.Equal((1, "1"), State());

        await StartAsync(2);
        await QuorumSite.UntilAsync(() => State() == (2, "1"));

        await StartAsync(3);
        await QuorumSite.UntilAsync(() => State() == (3, "2") && TopicGrowth.MarkOf(Topic, first.Image) is null);
        var preferred = first.Image.Topics.Find(Topic)!.Partitions.Select(static partition => partition.Replicas[0]);
        Assert.Equal([1, 1, 2, 2, 3, 3], preferred.Order());

        Task<KafkaBroker> StartAsync(int id) => site.StartBrokerAsync(id, settings: "transaction.state.log.num.partitions=6");

        (int InSync, string Minimum) State() => (
            first.Image.Topics.Find(Topic)!.Partitions.Min(static partition => partition.Isr.Length),
            first.Image.Configurations.OfTopic(Topic)["min.insync.replicas"]);
    }

    [Fact]
    public async Task Topic_gains_its_replicas_in_ZooKeeper_mode()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        KafkaBroker first = await StartAsync(1);
        await ZooKeeperSite.CallAsync(first, new FindCoordinatorRequest { Key = "billing", KeyType = 1 }, 3);
        await QuorumSite.UntilAsync(() => first.Image.Topics.Find(Topic) is not null);

        await StartAsync(2);
        await StartAsync(3);

        await QuorumSite.UntilAsync(() => TopicGrowth.MarkOf(Topic, first.Image) is null);
        Assert.All(first.Image.Topics.Find(Topic)!.Partitions, static partition => Assert.Equal(3, partition.Isr.Length));
        Assert.Equal("2", first.Image.Configurations.OfTopic(Topic)["min.insync.replicas"]);

        Task<KafkaBroker> StartAsync(int id) => site.StartBrokerAsync(id, "transaction.state.log.num.partitions=3");
    }

    [Fact]
    [Slow]
    public async Task Users_topic_grows_unless_it_is_excluded_and_leaves_no_setting_behind()
    {
        await using var site = await QuorumSite.StartWithDefaultReplicasAsync();
        KafkaBroker first = await StartAsync(1);
        await using var admin = ZooKeeperSite.AdminOf(first);
        (await admin.CreateTopicsAsync([new NewTopic("orders", 2), new NewTopic("scratch"), new NewTopic("chosen", 1, 1)])).EnsureSuccess();
        await QuorumSite.UntilWrittenAsync(first, "orders");

        await StartAsync(2);
        await StartAsync(3);

        await QuorumSite.UntilAsync(() => InSync(first, "orders") == 3 && first.Image.Configurations.Resources.IsEmpty);
        Assert.Equal((1, 1), (InSync(first, "scratch"), InSync(first, "chosen")));

        Task<KafkaBroker> StartAsync(int id) => site.StartBrokerAsync(id, settings: "barnabas.balancer.exclude.topics=scratch");
    }

    [Fact]
    [Slow]
    public async Task Users_topic_grows_in_ZooKeeper_mode_unless_its_replicas_were_chosen()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        KafkaBroker first = await site.StartBrokerAsync(1);
        await using var admin = ZooKeeperSite.AdminOf(first);
        (await admin.CreateTopicsAsync([new NewTopic("orders"), new NewTopic("chosen")])).EnsureSuccess();
        var choice = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "chosen", Partitions = [new() { Replicas = [1] }] }] };
        await Wait.UntilAsync(async () =>
        {
            await ZooKeeperSite.CallAsync(first, choice, 0);
            return first.Image.Topics.Find("chosen") is { HasDefaultFactor: false };
        });

        await site.StartBrokerAsync(2);
        await QuorumSite.UntilAsync(() => InSync(first, "orders") == 2);
        await site.StartBrokerAsync(3);

        await QuorumSite.UntilAsync(() => InSync(first, "orders") == 3);
        Assert.Equal(1, InSync(first, "chosen"));
    }

    [Fact]
    public async Task Growth_that_waits_for_a_dead_broker_says_so()
    {
        await using var site = await QuorumSite.StartAsync();
        var log = new LogLines();
        var first = await site.StartBrokerAsync(1, adjust: options => options with { Logging = log });
        await QuorumSite.CreateTopicAsync(first, Topic, 1);
        await ZooKeeperSite.CallAsync(first, TopicGrowth.Mark(Topic, 2), 1);
        await (await site.StartBrokerAsync(2)).StopAsync();

        var move = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = Topic, Partitions = [new() { Replicas = [1, 2] }] }] };
        await ZooKeeperSite.CallAsync(first, move, 0);

        await log.LineAsync($"{Topic} waits for broker 2, which is down");
    }

    [Theory]
    [InlineData(1, null, null)]
    [InlineData(1, 1, null)]
    [InlineData(2, 1, "2 replicas")]
    [InlineData(5, 1, "3 replicas")]
    [InlineData(2, 2, null)]
    [InlineData(3, null, null)]
    public async Task Single_replica_gets_others_only_if_brokers_were_missing(int brokers, int? mark, string? expected)
    {
        var controller = new InMemoryController();
        TopicImage topic = controller.Create(Topic);
        for (int id = 2; id <= brokers; id++)
        {
            controller.Start(id);
        }

        await controller.IncrementalAlterConfigsAsync(TopicGrowth.Mark(Topic, mark));

        var usual = new CreateTopicsRequest.CreatableTopic { ReplicationFactor = 3 };
        string? step = TopicGrowth.Next(topic, usual, controller.Image, new TopicGrowth.Budget(1, static _ => 0)) switch
        {
            TopicGrowth.Step.Reassign grow => $"{grow.Request.Topics[0].Partitions[0].Replicas!.Distinct().Count()} replicas",
            TopicGrowth.Step.Configure configure => $"mark {configure.Request.Resources[0].Configs[0].Value}",
            _ => null,
        };
        Assert.Equal(expected, step);
    }

    [Theory]
    [InlineData(0, 6, 0)]
    [InlineData(20, 2, 80)]
    [InlineData(500, 1, 1000)]
    public async Task Step_copies_what_fits_into_the_budget_or_one_partition(long size, int partitions, long bytes)
    {
        var controller = new InMemoryController();
        TopicImage topic = controller.Create(Topic, partitions: 6);
        controller.Start(2);
        controller.Start(3);
        await controller.IncrementalAlterConfigsAsync(TopicGrowth.Mark(Topic, 1));

        var usual = new CreateTopicsRequest.CreatableTopic { ReplicationFactor = 3 };
        var step = TopicGrowth.Next(topic, usual, controller.Image, new TopicGrowth.Budget(100, _ => size));

        var grow = Assert.IsType<TopicGrowth.Step.Reassign>(step);
        Assert.Equal((partitions, bytes), (grow.Request.Topics[0].Partitions.Count, grow.Bytes));
    }

    [Fact]
    public async Task Internal_topic_waits_for_the_throttle_and_goes_on_when_that_is_raised()
    {
        await using var site = await QuorumSite.StartAsync();
        var log = new LogLines();
        KafkaBroker first = await site.StartBrokerAsync(
            1,
            settings: ["transaction.state.log.num.partitions=3", "barnabas.balancer.throttle=1"],
            adjust: options => options with { Logging = log });
        foreach (string id in new[] { "a", "b", "c" })
        {
            // These ids belong to different partitions.
            await Wait.UntilAsync(async () =>
            {
                await ZooKeeperSite.CallAsync(first, new FindCoordinatorRequest { Key = id, KeyType = 1 }, 3);
                var request = new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 60_000 };
                return (await ZooKeeperSite.CallAsync(first, request, 1)).ErrorCode == ErrorCode.None;
            });
        }

        await site.StartBrokerAsync(2);
        await log.LineAsync("now gets 2 replicas for 1 of its partitions");
        await QuorumSite.UntilAsync(() => InSyncOfEach()[0] == 2);
        Assert.Equal([2, 1, 1], InSyncOfEach());

        await using var admin = ZooKeeperSite.AdminOf(first);
        var raised = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.AllBrokers] = [ConfigAlteration.Set("barnabas.balancer.throttle", "1000000")],
        };
        (await admin.IncrementalAlterConfigsAsync(raised)).EnsureSuccess();
        await QuorumSite.UntilAsync(() => InSyncOfEach() is [2, 2, 2]);

        int[] InSyncOfEach() => [.. first.Image.Topics.Find(Topic)!.Partitions.Select(static partition => partition.Isr.Length)];
    }

    private static int InSync(KafkaBroker broker, string topic) =>
        broker.Image.Topics.Find(topic)!.Partitions.Min(static partition => partition.Isr.Length);
}
