using System.Text.Json.Nodes;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Connecting;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Auditing;

[Slow]
public sealed class AccessAuditTests
{
    private const string Anonymous = "Success User:ANONYMOUS 127.0.0.1";

    private readonly LogLines _log = new();

    private KafkaClusterOptions Options => new()
    {
        Configuration = new Dictionary<string, string> { ["barnabas.audit.enable"] = "true" },
        Logging = _log,
    };

    private JsonNode[] Lines => Parse(_log);

    [Fact]
    public async Task Without_ACLs_it_counts_writes_and_the_reads_of_a_session_and_of_a_client_that_poses_as_a_follower()
    {
        await using var cluster = await KafkaCluster.StartAsync(Options);
        await cluster.CreateTopicAsync("orders");
        await using var connection = await ConnectAsync(cluster);
        FetchRequest first = EmbeddedBroker.FetchRequestOf("orders", 0);
        first.SessionEpoch = 0;
        int session = (await EmbeddedBroker.CallAsync(connection, first, 11)).SessionId;
        await _log.LineAsync("\"operation\":\"Read\"");
        for (int i = 0; i < 3; i++)
        {
            await EmbeddedBroker.CallAsync(connection, ProduceRequest(), 9);
        }

        var next = new FetchRequest { SessionId = session, SessionEpoch = 1, MinBytes = 1, MaxWaitMs = 30_000 };
        Assert.NotEmpty(EmbeddedBroker.ValuesOf(await EmbeddedBroker.CallAsync(connection, next, 11, "later")));
        FetchRequest posing = EmbeddedBroker.FetchRequestOf("orders", 0);
        posing.ReplicaId = 7;
        await EmbeddedBroker.CallAsync(connection, posing, 11, "posing");
        Assert.Equal(ErrorCode.SecurityDisabled, (await EmbeddedBroker.CallAsync(connection, AllAcls(), 1)).ErrorCode);
        await cluster.StopAsync();

        Assert.Equal(3, Find($"{Anonymous} Write Topic orders").Sum(static line => (int)line["count"]!));
        Assert.Equal(["test", "later"], Find($"{Anonymous} Read Topic orders").Select(ClientIdOf));
        Assert.Contains("posing", Find($"{Anonymous} ClusterAction Cluster kafka-cluster").Select(ClientIdOf));
        Assert.DoesNotContain(Lines, static line => line.ToJsonString().Contains("confidential"));
    }

    [Fact]
    public async Task It_names_the_readers_of_a_queue()
    {
        await using var cluster = await KafkaCluster.StartAsync(Options);
        await cluster.CreateTopicAsync("orders");
        await cluster.ConfigureGroupAsync("workers", ("share.auto.offset.reset", "earliest"));
        await using var producer = cluster.CreateProducer<string?, string>();
        await producer.SendAsync(new("orders", null, "one"));
        await using var consumer = cluster.CreateShareConsumer<string?, string>("workers");
        consumer.Subscribe(["orders"]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);
        await cluster.StopAsync();

        Assert.NotEmpty(Find($"{Anonymous} Read Topic orders"));
        Assert.NotEmpty(Find($"{Anonymous} Read Group workers"));
    }

    [Fact]
    public async Task On_three_nodes_it_has_logins_and_forwarded_refusals_but_not_the_name_of_a_failed_login()
    {
        var options = Options with { Brokers = 3, SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [new TestUser("ann")] };
        await using var cluster = await KafkaCluster.StartAsync(options);
        await using var ann = cluster.CreateAdmin(cluster.As("ann", new AdminOptions()));
        await Assert.ThrowsAnyAsync<KafkaException>(async () => (await ann.CreateTopicsAsync([new("orders", 1, 3)])).EnsureSuccess());
        Assert.NotEmpty((await ann.DeleteTopicsAsync(["hidden"])).Failures);
        await using var stranger = cluster.CreateAdmin(cluster.As("ann", new AdminOptions()) with { Sasl = SaslOptions.Plain("misplaced", "wrong") });
        await Assert.ThrowsAnyAsync<KafkaException>(() => stranger.DescribeClusterAsync());
        await cluster.StopAsync();

        Assert.NotEmpty(Find("Success User:ann 127.0.0.1"));
        Assert.NotEmpty(Find("Failure User:ann 127.0.0.1 Create Topic orders"));
        Assert.NotEmpty(Find("Failure User:ann 127.0.0.1 Delete Topic hidden"));
        Assert.NotEmpty(Find("Failure 127.0.0.1"));
        Assert.All(Lines, AssertValid);
        Assert.DoesNotContain(Lines, static line => line.ToJsonString().Contains("misplaced"));
    }

    [Fact]
    public async Task Each_change_and_each_refusal_by_a_rule_has_a_line_whatever_the_root_level()
    {
        await using var cluster = await KafkaCluster.StartAsync(Options);
        await SetAsync(new ConfigResource(ConfigResourceType.BrokerLogger, "1"), "root", "WARN");
        await SetAsync(ConfigResource.AllBrokers, "barnabas.topic.rule.production", "prefix=prod. partitions=..5 protected=true");
        await cluster.CreateTopicAsync("prod.orders");
        for (int i = 0; i < 2; i++)
        {
            await cluster.CreateTopicAsync("orders");
            (await cluster.Admin.DeleteTopicsAsync(["orders"])).EnsureSuccess();
        }

        await using var connection = await ConnectAsync(cluster);
        await EmbeddedBroker.CallAsync(connection, new DeleteTopicsRequest { TopicNames = ["prod.orders"], TimeoutMs = 30_000 }, 4);
        await cluster.Admin.DeleteRecordsAsync(new Dictionary<Client.TopicPartition, long> { [new("prod.orders", 0)] = -1 });
        await cluster.Admin.CreateTopicsAsync([new("prod.clicks", 50, 1)]);
        await cluster.StopAsync();

        Assert.Equal(["deleted topic \"orders\"", "deleted topic \"orders\""], Messages($"{Anonymous} Delete Topic orders"));
        const string Refused = "Failure User:ANONYMOUS 127.0.0.1";
        Assert.Collection(
            Messages($"{Refused} Delete Topic prod.orders"),
            static reason => Assert.Matches("'production' .* deleted", reason),
            static reason => Assert.Matches("'production' .* emptied", reason));
        Assert.Contains("'production'", Assert.Single(Messages($"{Refused} Create Topic prod.clicks")));
        Assert.All(Lines, AssertValid);

        IEnumerable<string> Messages(string summary) =>
            Find(summary).Where(static line => line["unmapped"]!["forwarded"] is null).Select(static line => $"{line["message"]}");

        async Task SetAsync(ConfigResource resource, string key, string value) => (await cluster.Admin.IncrementalAlterConfigsAsync(
            new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [resource] = [ConfigAlteration.Set(key, value)] })).EnsureSuccess();
    }

    [Fact]
    public async Task A_certificate_is_a_login()
    {
        await using var cluster = await KafkaCluster.StartAsync(Options with { SecurityProtocol = SecurityProtocol.Ssl, Users = [new TestUser("ann")] });
        await using var ann = cluster.CreateAdmin(cluster.As("ann", new AdminOptions()));
        await ann.DescribeClusterAsync();
        await cluster.StopAsync();

        Assert.Contains(Lines, static line => (string?)line["auth_protocol"] == "TLS" && Summary(line).Contains("ann"));
    }

    [Fact]
    public async Task A_log_that_hangs_holds_up_no_request()
    {
        using var released = new ManualResetEventSlim();
        var log = new LogLines { OnLine = line => released.Wait(line.Text.Contains("\"class_uid\"") ? Timeout.Infinite : 0) };
        await using var cluster = await KafkaCluster.StartAsync(Options with { Logging = log });
        try
        {
            await cluster.CreateTopicAsync("orders");
            await using var connection = await ConnectAsync(cluster);
            await EmbeddedBroker.CallAsync(connection, ProduceRequest(), 9);
            await log.LineAsync("\"class_uid\"");
            Assert.Single(EmbeddedBroker.ValuesOf(await EmbeddedBroker.CallAsync(connection, EmbeddedBroker.FetchRequestOf("orders", 0), 11)));
        }
        finally
        {
            released.Set();
        }

        await cluster.StopAsync();

        Assert.Contains($"{Anonymous} Read Topic orders", Parse(log).Select(Summary));
    }

    [Fact]
    public async Task It_is_off_by_default()
    {
        await using var cluster = await KafkaCluster.StartAsync(Options with { Configuration = new Dictionary<string, string>() });
        await cluster.CreateTopicAsync("orders");
        await using var connection = await ConnectAsync(cluster);
        await EmbeddedBroker.CallAsync(connection, ProduceRequest(), 9);
        await cluster.StopAsync();

        Assert.Empty(Lines);
    }

    private static Task<KafkaConnection> ConnectAsync(KafkaCluster cluster) =>
        KafkaConnection.ConnectAsync("127.0.0.1", cluster.Broker.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);

    private static ProduceRequest ProduceRequest() =>
        EmbeddedBroker.ProduceRequestOf("orders", TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "confidential");

    private static DescribeAclsRequest AllAcls() => new() { ResourceTypeFilter = 1, PatternTypeFilter = 1, Operation = 1, PermissionType = 1 };

    private static JsonNode[] Parse(LogLines log) =>
        [.. log.Texts.Where(static text => text.Contains("\"class_uid\"")).Select(static text => JsonNode.Parse(text[text.IndexOf('{')..])!)];

    /// <summary>What OCSF 1.3 requires of the base event, of Authentication and of API Activity.</summary>
    private static void AssertValid(JsonNode line)
    {
        int eventClass = (int)line["class_uid"]!;
        Assert.Equal((eventClass / 1000, (eventClass * 100) + (int)line["activity_id"]!), ((int)line["category_uid"]!, (int)line["type_uid"]!));
        JsonNode?[] ofClass = eventClass == 3002 ? [line["user"], line["service"]] : [line["actor"]?["user"], line["api"]?["operation"], line["src_endpoint"]];
        JsonNode?[] required = [line["time"], line["severity_id"], line["metadata"]?["version"], line["metadata"]?["product"]?["vendor_name"], .. ofClass];
        Assert.DoesNotContain(null, required);
    }

    private static string? ClientIdOf(JsonNode line) => (string?)line["unmapped"]!["client_id"];

    private static string Summary(JsonNode line)
    {
        JsonNode? user = line["user"] ?? line["actor"]?["user"];
        JsonNode? resource = line["resources"]?[0];
        JsonNode?[] parts = [line["status"], user?["name"], line["src_endpoint"]?["ip"], line["api"]?["operation"], resource?["type"], resource?["name"]];
        return string.Join(' ', parts.OfType<JsonNode>());
    }

    private JsonNode[] Find(string summary) => Array.FindAll(Lines, line => Summary(line) == summary);
}
