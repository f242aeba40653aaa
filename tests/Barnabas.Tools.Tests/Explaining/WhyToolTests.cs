using Barnabas.Client;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Memory;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Monitoring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Explaining;

[Slow]
public sealed class WhyToolTests
{
    [Fact]
    public async Task A_partition_tells_of_a_slow_follower_and_a_new_leader()
    {
        await using var cluster = await KafkaCluster.StartAsync(3, ("replica.lag.time.max.ms", "1000"), ("broker.session.timeout.ms", "120000"));
        int controller = (await cluster.Admin.DescribeMetadataQuorumAsync()).LeaderId;
        var (leader, slow) = (cluster.Node((controller % 3) + 1), cluster.Node(((controller + 1) % 3) + 1));
        string server = $"--bootstrap-server {leader.Address} --topic orders";
        (await OurTool.RunAsync("topics", $"{server} --create --replica-assignment {leader.Id}:{controller}:{slow.Id}")).Succeeded();
        (await OurTool.RunAsync("console-producer", server, "first\n")).Succeeded();

        slow.CutOff();
        (await OurTool.RunAsync("console-producer", server, "second\n")).Succeeded();
        slow.Heal();
        var told = await UntilToldAsync(cluster, "partition orders-0", $"because broker {slow.Id} caught up", $"asks to shrink the ISR because follower {slow.Id} ");
        Assert.Contains($"broker {slow.Id} fell behind", told.Out);
        Assert.Single(told.Lines, static line => line.EndsWith("controller  the topic was created with 1 partition", StringComparison.Ordinal));

        await leader.StopAsync();
        told = await UntilToldAsync(cluster, "topic orders", $"leads because broker {leader.Id} shut down");
        Assert.Contains($"The events of broker {leader.Id} are unknown", told.Error);
    }

    [Fact]
    public async Task A_partition_tells_for_whom_it_waits_and_its_command_elects_the_best_log()
    {
        await using var cluster = await KafkaCluster.StartAsync(3);
        string server = $"--bootstrap-server {cluster.Node(3).Address} --topic orders";
        const string Settings = "--config min.insync.replicas=3 --config barnabas.flush.before.ack=false";
        (await OurTool.RunAsync("topics", $"{server} --create --replica-assignment 3:1:2 {Settings}")).Succeeded();
        (await OurTool.RunAsync("console-producer", server, "first\nsecond\n")).Succeeded();
        (await OurTool.RunAsync("console-producer", server, "third\n")).Succeeded();
        await cluster.KillAsync();
        cluster.Node(1).Disk.DeleteDirectory(Path.Combine(cluster.Node(1).DataDirectory, "orders-0"));
        string segment = Path.Combine(cluster.Node(2).DataDirectory, "orders-0", "00000000000000000000.log");
        using (var torn = cluster.Node(2).Disk.Open(segment, create: false))
        {
            torn.SetLength(torn.Length - 1);
        }

        await Task.WhenAll(cluster.Node(1).StartAgainAsync(), cluster.Node(2).StartAgainAsync());

        var told = await UntilToldAsync(
            cluster, "partition orders-0", "waits for broker 3", "broker 3 is down, broker 1 ends at offset 0, broker 2 ends at offset 2 in leader epoch");
        string command = told.Lines.Single(static line => line.Contains("run: ")).Split("barnabas leader-election ")[1];
        (await OurTool.RunAsync("leader-election", command.Replace("HOST:PORT", cluster.Node(1).Address))).Succeeded();

        Assert.Equal(2, (await cluster.LeaderAsync(new TopicPartition("orders", 0))).Id);
    }

    [Fact]
    public async Task A_group_and_its_partition_tell_what_a_service_has_skipped()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 2);
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = new()
        {
            [new TopicPartition("orders", 0)] = new(0, "barnabas later=1 skipped.expired=17@1760000000000"),
            [new TopicPartition("orders", 1)] = new(0, "barnabas skipped.handler=1@999999999999999999 skipped.handler=x@1 old=99999999999"),
        };
        (await cluster.Admin.AlterConsumerGroupOffsetsAsync("billing", offsets)).EnsureSuccess();

        foreach (string subject in new[] { "group billing", "topic orders", "partition orders-0" })
        {
            var told = await UntilToldAsync(cluster, subject, "client      orders-0: group billing has skipped 17 records so far: deleted");
            Assert.Single(told.Lines, static line => line.Contains("skipped"));
        }
    }

    [Fact]
    public async Task A_partition_tells_where_its_records_went()
    {
        await using var cluster = await KafkaCluster.StartAsync(("log.initial.task.delay.ms", "0"), ("log.retention.check.interval.ms", "100"));
        await cluster.CreateTopicAsync("old-orders", 1, ("retention.ms", "1"));
        (await OurTool.RunAsync("console-producer", $"--bootstrap-server {cluster.BootstrapServers} --topic old-orders", "a\n")).Succeeded();
        var told = await UntilToldAsync(cluster, "partition old-orders-0", "the log starts at 1");
        Assert.Matches("(?s)was created.*old-orders-0: deleted 1 segments .*retention", told.Out);
    }

    [Fact]
    public async Task A_partition_tells_once_that_a_future_timestamp_stops_its_retention()
    {
        await using var cluster = await KafkaCluster.StartAsync(("log.initial.task.delay.ms", "0"), ("log.retention.check.interval.ms", "100"));
        await cluster.CreateTopicAsync(
            "orders", 1, ("retention.ms", "1"), ("segment.bytes", "1048576"), ("message.timestamp.after.max.ms", $"{long.MaxValue}"));
        string halfSegment = new('x', 600_000);
        await using var producer = cluster.CreateProducer<string, string>();
        long microseconds = 1000 * cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await producer.SendAsync(new("orders", 0, microseconds, "key", halfSegment));
        await UntilToldAsync(cluster, "partition orders-0", $"from offset 0 on, because that segment has the future timestamp {microseconds}");

        await producer.SendAsync(new("orders", "key", halfSegment));
        (await cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new TopicPartition("orders", 0)] = 1 })).EnsureSuccess();
        var told = await UntilToldAsync(cluster, "partition orders-0", "the log starts at 2");
        Assert.DoesNotMatch("future timestamp.*the last of", told.Out);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, @"prepares to rebalance after generation \d+: member red\\u001b\[31m\S+ left")]
    [InlineData(GroupProtocol.Consumer, @"member \S+ leaves")]
    public async Task A_group_tells_who_left_without_terminal_codes(GroupProtocol protocol, string pattern)
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("orders");
        (await OurTool.RunAsync("console-producer", $"--bootstrap-server {cluster.BootstrapServers} --topic orders", "a\n")).Succeeded();
        ConsumerOptions options = new() { GroupId = "billing", GroupProtocol = protocol, ClientId = "red\e[31m", AutoOffsetReset = AutoOffsetReset.Earliest };
        await using (var consumer = cluster.CreateConsumer<string, string>(options))
        {
            consumer.Subscribe(["orders"]);
            await consumer.ReadAllAsync().FirstAsync();
        }

        string told = (await WhyAsync(cluster, "group billing")).Succeeded().Out;
        Assert.Matches(pattern, told);
        Assert.DoesNotContain('\e', told);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, "to rejoin")]
    [InlineData(GroupProtocol.Consumer, "to give up partitions")]
    public async Task A_stuck_rebalance_names_the_member_that_it_waits_for(GroupProtocol protocol, string awaited)
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("orders", 2);
        (await OurTool.RunAsync("console-producer", $"--bootstrap-server {cluster.BootstrapServers} --topic orders", "a\n")).Succeeded();
        ConsumerOptions options = new() { GroupId = "billing", GroupProtocol = protocol, AutoOffsetReset = AutoOffsetReset.Earliest };
        await using var eager = cluster.CreateConsumer<string, string>(options with { ClientId = "eager" });
        await using var stuck = cluster.CreateConsumer<string, string>(options with { ClientId = "stuck" });
        stuck.Subscribe(["orders"]);
        await stuck.ReadAllAsync().FirstAsync();
        Assert.DoesNotContain("waiting", (await WhyAsync(cluster, "group billing")).Succeeded().Out);

        eager.Subscribe(["orders"]);
        await cluster.UntilAsync(
            async stop =>
            {
                await eager.PollAsync(TimeSpan.FromMilliseconds(50), stop);
                return (await WhyAsync(cluster, "group billing")).Lines.Where(static line => line.Contains("the rebalance is waiting for"))
                    .ToArray() is [var only]
                    && only.EndsWith($"(client stuck at 127.0.0.1) {awaited}", StringComparison.Ordinal);
            },
            "only the stuck member is named");
    }

    [Fact]
    public async Task A_producer_tells_of_a_repeated_batch_and_of_being_fenced()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders");
        await using var producer = cluster.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payments" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        cluster.Replies.Next(ApiKey.Produce, FakeReply.LoseAnswer);
        await producer.SendAsync(new("orders", "key", "value"));
        Assert.Equal(1, (await scraper.ScrapeAsync())["barnabas_transactions_open"]);
        long id = (await cluster.Admin.FenceProducersAsync(["payments"]))["payments"].Value.ProducerId;

        Assert.Contains($"orders-0: ignored a batch of producer {id} that was sent again", (await WhyAsync(cluster, $"producer {id}")).Out);
        Assert.Matches("started with epoch 0\n.*was aborted.*\n.*fences every earlier producer", (await WhyAsync(cluster, "transaction payments")).Out);
        Assert.Equal(1, (await scraper.ScrapeAsync())["""barnabas_transactions_ended_total{outcome="abort"}"""]);
    }

    [Fact]
    public async Task Events_need_the_permission_to_describe()
    {
        await using var cluster = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [new TestUser("alice").Reads("orders", "billing")] });
        await cluster.CreateTopicAsync("orders");
        await cluster.CreateTopicAsync("salaries");
        await using var producer = cluster.CreateProducer<string, string>();
        foreach (string topic in (string[])["orders", "salaries"])
        {
            cluster.Replies.Next(ApiKey.Produce, FakeReply.LoseAnswer);
            await producer.SendAsync(new(topic, "key", "value"));
        }

        string file = Path.Combine(cluster.DataDirectory, "alice.properties");
        await File.WriteAllLinesAsync(file, cluster.ClientProperties("alice").Select(static property => $"{property.Key}={property.Value}"));
        Assert.Contains("was created", (await AsAliceAsync("topic orders")).Succeeded().Out);

        // The keys that changed need the permission to describe configurations too.
        await File.WriteAllLinesAsync(file + ".admin", cluster.ClientProperties().Select(static property => $"{property.Key}={property.Value}"));
        string alter = $"--bootstrap-server {cluster.BootstrapServers} --command-config {file}.admin --alter --topic orders";
        (await OurTool.RunAsync("configs", $"{alter} --add-config retention.ms=5000000,segment.ms=5000000")).Succeeded();
        (await OurTool.RunAsync("configs", $"{alter} --add-config segment.ms=6000000 --delete-config retention.ms")).Succeeded();
        await UntilToldAsync(cluster, $"topic orders --command-config {file}.admin", "was changed: segment.ms was set, retention.ms was removed");
        Assert.EndsWith("the topic's configuration was changed", (await AsAliceAsync("topic orders")).Succeeded().Lines[^1]);

        Assert.Contains("No events of group billing", (await AsAliceAsync("group billing")).Succeeded().Error);
        Assert.Contains("orders-0", Assert.Single((await AsAliceAsync("producer 0")).Lines));
        Assert.Contains("TOPIC_AUTHORIZATION_FAILED", (await AsAliceAsync("partition salaries-0")).Failed().Error);
        Assert.Contains("CLUSTER_AUTHORIZATION_FAILED", (await AsAliceAsync("disks")).Failed().Error);
        Assert.Contains("GROUP_AUTHORIZATION_FAILED", (await AsAliceAsync("group payroll")).Failed().Error);
        Assert.Contains("TRANSACTIONAL_ID_AUTHORIZATION_FAILED", (await AsAliceAsync("transaction payroll")).Failed().Error);

        // The query that brokers send each other is not filtered: kind 2 (producer), name "0", partition -1, local.
        await using var alice = new ClusterClient(cluster.As("alice", new ConsumerOptions()), new Random(1));
        using var answer = await alice.AskAnyAsync(
            ApiKey.DescribeCluster, static _ => new DescribeClusterRequest { UnknownTaggedFields = [new(0xBA4A, Convert.FromHexString("020230FFFFFFFF01"))] }, default);
        Assert.Equal([0, (byte)ErrorCode.ClusterAuthorizationFailed, 1, 1], answer.Response.UnknownTaggedFields![0].Data.ToArray());

        Task<ToolResult> AsAliceAsync(string arguments) => WhyAsync(cluster, $"{arguments} --command-config {file}");
    }

    [Fact]
    public async Task Mistakes_and_brokers_without_a_history_are_explained()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        cluster.Replies.On(ApiKey.DescribeCluster, FakeReply.Answer(new DescribeClusterResponse()));
        Assert.Contains("keeps no events", (await WhyAsync(cluster, "topic orders")).Failed().Error);
        Assert.Contains("for example orders-0", (await WhyAsync(cluster, "partition orders")).Failed().Error);
        Assert.Contains("Name a topic", (await WhyAsync(cluster, "topic")).Failed().Error);
    }

    [Fact]
    public async Task Memory_names_who_holds_it()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        using var held = cluster.Broker.Memory.TryReserve("User:alice", MemoryUse.FetchSessions, 3 << 20);
        Assert.Contains("User:alice holds 3 MiB for fetch_sessions", (await WhyAsync(cluster, "memory")).Succeeded().Out);
        Assert.DoesNotContain("alice", (await WhyAsync(cluster, "memory User:bob")).Succeeded().Out);
    }

    private static Task<ToolResult> WhyAsync(KafkaCluster cluster, string arguments) => OurTool.RunAsync("why", $"{arguments} --bootstrap-server {cluster.BootstrapServers}");

    private static async Task<ToolResult> UntilToldAsync(KafkaCluster cluster, string arguments, params string[] texts)
    {
        ToolResult? told = null;
        await cluster.UntilAsync(async _ => texts.All((told = (await WhyAsync(cluster, arguments)).Succeeded()).Out.Contains), texts[0]);
        return told!;
    }
}
