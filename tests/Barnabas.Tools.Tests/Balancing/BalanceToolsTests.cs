using System.Collections.Immutable;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Monitoring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Balancing;

public sealed class BalanceToolsTests
{
    private const string Defaults = "--alter --entity-type brokers --entity-default --add-config";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    [Fact]
    [Slow]
    public async Task Cluster_is_balanced_and_a_broker_is_retired()
    {
        await using var kafka = await ThreeBrokers.StartAsync("a", "b", "c");
        await RunAsync(kafka, "configs", "--alter --topic a --add-config leader.replication.throttled.replicas=0:1");
        Assert.Contains("Copies 2 replicas", await RunAsync(kafka, "balance"));
        Assert.StartsWith("""{"version":1,"partitions":[{"topic":""", await RunAsync(kafka, "balance", "--output json"));
        Assert.Equal(0, ReplicasOn(kafka, 3));

        await RunAsync(kafka, "balance", "--execute");
        await Poll.UntilAsync("two replicas on each broker", Bound, () => kafka.Nodes.All(node => ReplicasOn(kafka, node.Id) == 2));
        Assert.Contains("Nothing to move", await RunAsync(kafka, "balance"));

        Assert.Contains("Node 3 is still a voter", await RunAsync(kafka, "drain", "--broker 3"));
        Assert.Contains("of broker 3 gets no replicas", await RunAsync(kafka, "balance"));
        Assert.Contains("a-0 needs 2 brokers", await FailAsync(kafka, "drain", "--broker 2"));
        Assert.Contains("is running", await FailAsync(kafka, "drain", "--broker 3 --unregister"));
        Assert.Equal(0, ReplicasOn(kafka, 3));
        await kafka.Node(3).StopAsync();
        await Poll.UntilAsync("broker 3 is fenced", Bound, () => kafka.Broker.Image.Cluster.Broker(3)!.Fenced);
        await RunAsync(kafka, "drain", "--broker 3 --unregister");
        await Poll.UntilAsync("broker 3 is gone", Bound, () => kafka.Broker.Image.Cluster.Broker(3) is null);
        Assert.Equal(["leader.replication.throttled.replicas=0:1"], Leftovers(kafka));
        Assert.Empty(kafka.Broker.Image.Configurations.Of(ConfigResource.Broker(2)));
    }

    [Fact]
    [Slow]
    public async Task Factor_changes_and_decides_whether_a_node_can_stop()
    {
        await using var kafka = await ThreeBrokers.StartAsync("a");
        await RunAsync(kafka, "topics", "--alter --topic a --replication-factor 3 --min-insync-replicas 2");
        Assert.Contains("min.insync.replicas of 2", await FailAsync(kafka, "topics", "--alter --topic a --replication-factor 1"));
        Assert.Equal("Node 1 can stop.\n", await RunAsync(kafka, "can-stop", "--node 1 --wait 2m"));
        Assert.Contains("no node 9", await FailAsync(kafka, "can-stop", "--node 9 --wait 0"));

        await kafka.Node(3).StopAsync();
        string refusal = await FailAsync(kafka, "can-stop", "--node 1");
        Assert.Contains("a-0 would have 1 replica in sync", refusal);
        Assert.Contains("lose its majority", refusal);
        var waiting = RunAsync(kafka, "can-stop", "--node 1 --wait 2m");
        await kafka.Node(3).StartAgainAsync();
        await waiting;

        await RunAsync(kafka, "topics", "--alter --topic a --replication-factor 1 --min-insync-replicas 1");
        int last = Assert.Single(kafka.Broker.Image.Topics.Find("a")!.Partitions[0].Replicas);
        Assert.Contains("Warning: a-0", await RunAsync(kafka, "can-stop", $"--node {last} --wait 2m"));
    }

    [Fact]
    public async Task Can_stop_waits_through_the_loss_of_the_controller()
    {
        Tier.RequireAll();
        await using var kafka = await ThreeBrokers.StartAsync("a");
        using var directory = new TemporaryDirectory();
        string impatient = Path.Combine(directory.Path, "client.properties");
        File.WriteAllLines(impatient, ["request.timeout.ms=1000", "default.api.timeout.ms=1000"]);
        int leader = (await kafka.Admin.DescribeMetadataQuorumAsync()).LeaderId;
        int[] others = [.. kafka.Nodes.Select(static node => node.Id).Except([leader])];
        await kafka.Node(others[0]).StopAsync();
        var waiting = RunAsync(kafka, "can-stop", $"--node {others[1]} --wait 2m --command-config {impatient}");

        await kafka.Node(leader).StopAsync();
        Assert.Contains("state is unknown", await FailAsync(kafka, "can-stop", $"--node {others[1]} --command-config {impatient}"));
        Assert.False(waiting.IsCompleted);

        await Task.WhenAll(kafka.Node(leader).StartAgainAsync(), kafka.Node(others[0]).StartAgainAsync());
        Assert.Contains("can stop.", await waiting);
    }

    [Fact]
    public async Task Interrupted_command_is_cancelled_and_a_running_one_gets_another_throttle()
    {
        Tier.RequireAll();
        const string Slow = "--alter --topic a --replication-factor 3 --throttle 1KB";
        await using var kafka = await ThreeBrokers.StartAsync("a");
        await RunAsync(kafka, "producer-perf-test", "--topic a --num-records 50 --record-size 100000 --throughput -1");
        using var stop = new CancellationTokenSource();
        var first = OurTool.RunAsync("topics", OurTool.Words($"--bootstrap-server {kafka.BootstrapServers} {Slow}"), stop: stop.Token);
        await MovingAsync();
        await stop.CancelAsync();
        Assert.Contains("Interrupted", (await first).Failed().Error);
        Assert.Contains("leader.replication.throttled.rate=1000", Leftovers(kafka));

        await RunAsync(kafka, "balance", "--cancel");
        await Poll.UntilAsync("all is as before", Bound, () => Leftovers(kafka) is [] && ReplicasOn(kafka, 3) == 0);

        var second = RunAsync(kafka, "topics", Slow);
        await MovingAsync();
        await RunAsync(kafka, "balance", "--status --throttle 1GiB/s");
        await second;
        await Poll.UntilAsync("the move is over", Bound, () => Leftovers(kafka) is [] && ReplicasOn(kafka, 3) == 1);

        Task MovingAsync() => Poll.UntilAsync(
            "a move", Bound, async () => (await RunAsync(kafka, "balance", "--status")).Contains("from 1,2 to 1,2,3"), 250);
    }

    [Fact]
    public async Task Loop_moves_to_the_next_broker_and_heals_the_loss_of_the_first()
    {
        Tier.RequireAll();
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 4, InMemoryDisk = true });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("a") { Assignments = [[1, 2, 3]] }])).EnsureSuccess();
        await FailAsync(kafka, "configs", $"{Defaults} barnabas.balancer.exclude.topics=(");
        await RunAsync(kafka, "configs", $"{Defaults} barnabas.balancer.mode=heal,barnabas.balancer.heal.after.ms=1000");
        await WhyAsync("balancer", "broker 1    the balancer is in charge");

        await kafka.Node(1).StopAsync();
        await WhyAsync("partition a-0", "has moved from 1,2,3 to 4,2,3 (balancer)");
        await WhyAsync("balancer", "broker 2    a-0: moves from 1,2,3 to 4,2,3, to replace lost replicas");
        await Poll.UntilAsync("no throttle is left", Bound, () => Leftovers(kafka) is []);
        using var scraper = new Scraper(kafka.Node(2).Broker);
        var metrics = await scraper.ScrapeAsync();
        Assert.Equal(1, metrics["barnabas_balancer_active"]);
        Assert.Equal(1, metrics["barnabas_balancer_moves_total"]);

        Task WhyAsync(string subject, string text) =>
            Poll.UntilAsync(text, Bound, async () => (await RunAsync(kafka, "why", subject)).Contains(text), 500);
    }

    [Fact]
    [Slow]
    public async Task Mode_heal_suggests_balancing_for_an_empty_broker()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 2, InMemoryDisk = true });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("a") { Assignments = [[1], [1]] }])).EnsureSuccess();
        await RunAsync(kafka, "configs", $"{Defaults} barnabas.balancer.mode=heal");
        const string Advice = "Broker 2 has no replicas, and the mode heal evens nothing out. Run 'barnabas balance --execute'";
        await Poll.UntilAsync(Advice, Bound, async () => (await RunAsync(kafka, "why", "balancer")).Contains(Advice), 500);
    }

    [Fact]
    public async Task Drain_of_a_dead_broker_moves_what_it_can_and_says_how_to_give_up_the_rest()
    {
        Tier.RequireAll();
        await using var kafka = await ThreeBrokers.StartAsync("a");
        NewTopic[] topics = [new("orders") { Assignments = [[1, 3], [3, 2]] }, new("scratch") { Assignments = [[3]] }];
        (await kafka.Admin.CreateTopicsAsync(topics)).EnsureSuccess();
        await kafka.Node(3).StopAsync();
        await Poll.UntilAsync("broker 3 is fenced", Bound, () => kafka.Node(1).Broker.Image.Cluster.Broker(3)!.Fenced
            && kafka.Node(2).Broker.Image.Cluster.Broker(3)!.Fenced);

        Assert.Contains("1 partition cannot be changed", await FailAsync(kafka, "drain", "--broker 3 --dry-run"));
        Assert.Equal(3, ReplicasOn(kafka, 3));
        Assert.Matches("scratch-0 has no leader.*give up its records", await FailAsync(kafka, "drain", "--broker 3 --unregister"));
        await Poll.UntilAsync("only scratch is left", Bound, () => ReplicasOn(kafka, 3) == 1 && Leftovers(kafka) is []);
        Assert.NotNull(kafka.Broker.Image.Cluster.Broker(3));

        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "move.json");
        File.WriteAllText(file, """{"version":1,"partitions":[{"topic":"scratch","partition":0,"replicas":[1]}]}""");
        await RunAsync(kafka, "reassign-partitions", $"--execute --reassignment-json-file {file}");
        await RunAsync(kafka, "leader-election", "--election-type unclean --topic scratch --partition 0");
        Assert.Contains("Broker 3 is unregistered", await RunAsync(kafka, "drain", "--broker 3 --unregister").WaitAsync(Bound));
        await Poll.UntilAsync("scratch has moved", Bound, () => ReplicasOn(kafka, 3) == 0);
    }

    [Fact]
    public async Task Drain_moves_the_others_and_names_a_foreign_move_that_cannot_end()
    {
        Tier.RequireAll();
        await using var kafka = await ThreeBrokers.StartAsync();
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[2], [2]] }])).EnsureSuccess();
        await kafka.Node(3).StopAsync();
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "move.json");
        File.WriteAllText(file, """{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[3]}]}""");
        (await kafka.Admin.AlterPartitionReassignmentsAsync(
            new Dictionary<TopicPartition, ImmutableArray<int>?> { [new TopicPartition("orders", 0)] = [3] })).EnsureSuccess();

        string refusal = await FailAsync(kafka, "drain", "--broker 2").WaitAsync(Bound);

        Assert.Contains("orders-0 waits for somebody else's move to 3, which cannot end while broker 3", refusal);
        Assert.Equal(1, ReplicasOn(kafka, 2));
        await RunAsync(kafka, "reassign-partitions", $"--cancel --reassignment-json-file {file}");
        Assert.Contains("Broker 2 has no replicas left", await RunAsync(kafka, "drain", "--broker 2"));
    }

    [Fact]
    public async Task Missing_rights_stop_a_drain_before_it_changes_anything()
    {
        Tier.RequireAll();
        TestUser reader = Operator("reader", AclOperation.Describe, AclOperation.DescribeConfigs);
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Brokers = 2,
            InMemoryDisk = true,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users = [Operator("blind"), reader, Operator("mover", AclOperation.Describe, AclOperation.AlterConfigs)],
        });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("a") { Assignments = [[2]] }])).EnsureSuccess();
        using var directory = new TemporaryDirectory();

        Assert.Contains("cannot be checked or moved", await FailAsync(kafka, "drain", $"--broker 2 {As("blind")}"));
        Assert.Contains("cannot be checked or moved", await FailAsync(kafka, "can-stop", $"--node 2 {As("blind")}"));
        Assert.Contains("change the settings of 'a'", await FailAsync(kafka, "drain", $"--broker 2 {As("reader")}"));
        Assert.Empty(Leftovers(kafka));
        Assert.Empty(kafka.Broker.Image.Configurations.Of(ConfigResource.Broker(2)));
        Assert.Contains("Broker 2 has no replicas left", await RunAsync(kafka, "drain", $"--broker 2 {As("mover")}"));

        static TestUser Operator(string name, params AclOperation[] onTopics) => onTopics
            .Aggregate(new TestUser(name), static (user, operation) => user.May(operation, AclResourceType.Topic, "*"))
            .May(AclOperation.Alter, AclResourceType.Cluster, "kafka-cluster")
            .May(AclOperation.AlterConfigs, AclResourceType.Cluster, "kafka-cluster");

        string As(string user)
        {
            string path = Path.Combine(directory.Path, user);
            File.WriteAllLines(path, kafka.ClientProperties(user).Select(static pair => $"{pair.Key}={pair.Value}"));
            return $"--command-config {path}";
        }
    }

    [Fact]
    public async Task Command_yields_to_a_later_one_that_has_not_seen_it()
    {
        Tier.RequireAll();
        await using var kafka = await ThreeBrokers.StartAsync("a");
        await RunAsync(kafka, "producer-perf-test", "--topic a --num-records 50 --record-size 100000 --throughput -1");
        var first = FailAsync(kafka, "drain", "--broker 2 --throttle 1KB");
        await Poll.UntilAsync("a move", Bound, () => ReplicasOn(kafka, 3) == 1);

        await RunAsync(kafka, "configs", $"{Defaults} barnabas.balancer.journal.command.{long.MaxValue}=1");

        Assert.Contains("taken over", await first.WaitAsync(Bound));
    }

    [Fact]
    [Slow]
    public async Task Disk_is_drained_to_another_of_its_broker()
    {
        using var directory = new TemporaryDirectory();
        string[] disks = [Path.Combine(directory.Path, "one"), Path.Combine(directory.Path, "two")];
        string address = $"127.0.0.1:{Ports.Next()}";
        Dictionary<string, string> file = new() { ["node.id"] = "1", ["listeners"] = $"PLAINTEXT://{address}", ["log.dirs"] = string.Join(',', disks) };
        await using var broker = await KafkaBroker.StartAsync(new() { Configuration = BrokerConfiguration.Parse(file) });
        (await OurTool.RunAsync("topics", $"--bootstrap-server {address} --create --topic a --partitions 4")).Succeeded();
        string[] drain = ["--bootstrap-server", address, "--broker", "1", "--log-dir"];
        Assert.Contains($"It has {disks[0]}", (await OurTool.RunAsync("drain", [.. drain, "/typo"])).Failed().Error);

        string output = (await OurTool.RunAsync("drain", [.. drain, disks[0]], isTerminal: true)).Succeeded().Out;
        Assert.Contains("█ 100 %  0 partitions, 0 B to go\r\e[K", output);
        Assert.Contains("still holds the metadata log", output);
        Assert.Equal(4, Directory.GetDirectories(disks[1], "a-?").Length);
    }

    [Theory]
    [InlineData("balance", "--throttle 0", "positive amount")]
    [InlineData("balance", "--cancel --execute", "--execute")]
    [InlineData("can-stop", "--node 1 --wait soon", "120s")]
    [InlineData("topics", "--alter --topic a --replication-factor 2 --min-insync-replicas 3", "between 1 and")]
    [InlineData("topics", "--alter --topic a --replication-factor 2 --partitions 3", "--partitions")]
    public async Task Wrong_flags_are_refused_before_connecting(string tool, string arguments, string error) =>
        Assert.Contains(error, (await OurTool.RunAsync(tool, $"--bootstrap-server 127.0.0.1:{Ports.Next()} {arguments}")).Failed().Error);

    private static async Task<string> RunAsync(KafkaCluster kafka, string tool, string arguments = "") =>
        (await OurTool.RunAsync(tool, $"--bootstrap-server {kafka.BootstrapServers} {arguments}")).Succeeded().Out;

    private static async Task<string> FailAsync(KafkaCluster kafka, string tool, string arguments)
    {
        var result = (await OurTool.RunAsync(tool, $"--bootstrap-server {kafka.BootstrapServers} {arguments}")).Failed();
        return result.Out + result.Error;
    }

    private static int ReplicasOn(KafkaCluster kafka, int broker) =>
        kafka.Broker.Image.Topics.ById.Values.Sum(topic => topic.Partitions.Count(partition => partition.Replicas.Contains(broker)));

    private static string[] Leftovers(KafkaCluster kafka)
    {
        MetadataImage image = kafka.Broker.Image;
        var settings = image.Topics.ById.Values.SelectMany(topic => image.Configurations.OfTopic(topic.Name))
            .Concat(image.Configurations.Of(ConfigResource.ClusterDefault));
        return [.. settings.Where(static s => s.Key.Contains("throttled") || s.Key.Contains("journal")).Select(static s => $"{s.Key}={s.Value}")];
    }
}
