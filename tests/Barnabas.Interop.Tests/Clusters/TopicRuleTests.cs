using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;
using Rd = Confluent.Kafka;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Apache Kafka's tools, librdkafka and our client meet each kind of rule, before and after the active controller fails.</summary>
public sealed class TopicRuleTests
{
    private const string Team = "team";
    private const string Orders = "prod.orders";
    private const string Key = "barnabas.topic.rule.production";
    private const string Terms = @"prefix=prod name=prod\.[a-z]+ partitions=..4 replicas=2.. retention.ms=60000.. protected=true";

    private static readonly (string Name, int Partitions, short Replicas, string Reason)[] Creations =
    [
        ("prodOrders", 1, 2, "name must match"),
        ("prod.wide", 5, 2, "partitions must be at most 4"),
        ("prod.thin", 1, 1, "replicas must be at least 2"),
    ];

    [Fact]
    public async Task Every_client_is_refused_on_three_nodes_with_ACLs_and_across_a_failover()
    {
        await using var apache = await ToolSession.StartAsync();
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Brokers = 3,
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users = [new(Team)],
        });
        using var files = new TemporaryDirectory();
        var rights = new AclBinding(AclResourceType.Topic, "prod", $"User:{Team}", AclOperation.All) { PatternType = AclPatternType.Prefixed };
        (await cluster.Admin.CreateAclsAsync([rights])).EnsureSuccess();
        (await cluster.Admin.CreateTopicsAsync([new NewTopic(Orders, 1, 3)])).EnsureSuccess();

        string setRule = $"--alter --entity-type brokers --entity-default --add-config-file {Write("rule", [$"{Key}={Terms.Replace(@"\", @"\\")}"])}";
        Assert.Contains("ClusterAuthorizationException", (await apache.RunAsync("configs", $"{As(Team)} {setRule}")).Failed().All);
        (await apache.RunAsync("configs", $"{As(TestUser.Admin)} {setRule}")).Succeeded();
        ConfigResource[] brokers = [.. cluster.Nodes.Select(static node => ConfigResource.Broker(node.Id))];
        await Wait.UntilAsync(async () =>
            (await cluster.Admin.DescribeConfigsAsync(brokers)).EnsureSuccess().All(static one => one.Value.Find(Key)?.Value == Terms));

        await MeetAllAsync();
        await cluster.Node((await cluster.Admin.DescribeMetadataQuorumAsync()).LeaderId).KillAsync();
        await MeetAllAsync();
        (await apache.RunAsync("topics", $"{As(Team)} --create --topic prod.fine --replication-factor 2")).Succeeded();

        async Task MeetAllAsync()
        {
            await MeetWithOursAsync(cluster);
            await MeetWithLibrdkafkaAsync(cluster);
            await MeetWithApacheAsync(apache, As(Team));
        }

        string As(string user) => $"--bootstrap-server {Running(cluster)} --command-config "
            + Write(user, JavaLogin(cluster.ClientProperties(user)));

        string Write(string name, IEnumerable<string> lines)
        {
            string path = Path.Combine(files.Path, name);
            File.WriteAllLines(path, lines);
            return path;
        }
    }

    private static string Running(KafkaCluster cluster) =>
        string.Join(',', cluster.Nodes.Where(static node => node.IsRunning).Select(static node => node.Address));

    private static string[] JavaLogin(Dictionary<string, string> login) =>
    [
        "security.protocol=SASL_PLAINTEXT",
        "sasl.mechanism=PLAIN",
        "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
            + $"username=\"{login["sasl.username"]}\" password=\"{login["sasl.password"]}\";",
    ];

    private static async Task MeetWithApacheAsync(ToolSession apache, string flags)
    {
        (string Tool, string Arguments, string Reason)[] commands =
        [
            .. Creations.Select(static one =>
                ("topics", $"--create --topic {one.Name} --partitions {one.Partitions} --replication-factor {one.Replicas}", one.Reason)),
            ("topics", $"--alter --topic {Orders} --partitions 5", "partitions must be at most 4"),
            ("topics", $"--delete --topic {Orders}", "protects topic"),
            ("configs", $"--alter --topic {Orders} --add-config retention.ms=30", "retention.ms must be at least 60000"),
        ];
        foreach (var (tool, arguments, reason) in commands)
        {
            Assert.Matches($"The rule 'production' .*{reason}", (await apache.RunAsync(tool, $"{flags} {arguments}")).Failed().All);
        }
    }

    private static async Task MeetWithOursAsync(KafkaCluster cluster)
    {
        await using var admin = cluster.CreateAdmin(cluster.As(Team, new AdminOptions()));
        var partition = new Client.TopicPartition(Orders, 0);
        var shorter = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.Topic(Orders)] = [ConfigAlteration.Set("retention.ms", "30")],
        };
        var created = await admin.CreateTopicsAsync(Creations.Select(static one => new NewTopic(one.Name, one.Partitions, one.Replicas)));
        Client.Errors.KafkaException?[] refusals =
        [
            .. Creations.Select(one => created[one.Name].Error),
            (await admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [Orders] = new(5) }))[Orders].Error,
            (await admin.IncrementalAlterConfigsAsync(shorter))[ConfigResource.Topic(Orders)].Error,
            (await admin.DeleteTopicsAsync([Orders]))[Orders].Error,
            (await admin.DeleteRecordsAsync(new Dictionary<Client.TopicPartition, long> { [partition] = -1 }))[partition].Error,
        ];
        Assert.All(refusals, static refusal => Assert.Equal(ErrorCode.PolicyViolation, refusal?.Code));
    }

    private static async Task MeetWithLibrdkafkaAsync(KafkaCluster cluster)
    {
        var login = cluster.ClientProperties(Team);
        using var admin = new Rd.AdminClientBuilder(new Dictionary<string, string>
        {
            ["bootstrap.servers"] = Running(cluster),
            ["security.protocol"] = login["security.protocol"],
            ["sasl.mechanism"] = login["sasl.mechanism"],
            ["sasl.username"] = Team,
            ["sasl.password"] = login["sasl.password"],
        }).Build();
        var topics = Creations.Select(static one =>
            new Rd.Admin.TopicSpecification { Name = one.Name, NumPartitions = one.Partitions, ReplicationFactor = one.Replicas });
        var shorter = new Dictionary<Rd.Admin.ConfigResource, List<Rd.Admin.ConfigEntry>>
        {
            [new() { Type = Rd.Admin.ResourceType.Topic, Name = Orders }] =
                [new() { Name = "retention.ms", Value = "30", IncrementalOperation = Rd.Admin.AlterConfigOpType.Set }],
        };

        var created = await Assert.ThrowsAsync<Rd.Admin.CreateTopicsException>(() => admin.CreateTopicsAsync(topics, new() { ValidateOnly = true }));
        var grown = await Assert.ThrowsAsync<Rd.Admin.CreatePartitionsException>(() => admin.CreatePartitionsAsync([new() { Topic = Orders, IncreaseTo = 5 }]));
        var altered = await Assert.ThrowsAsync<Rd.Admin.IncrementalAlterConfigsException>(() => admin.IncrementalAlterConfigsAsync(shorter));
        var deleted = await Assert.ThrowsAsync<Rd.Admin.DeleteTopicsException>(() => admin.DeleteTopicsAsync([Orders]));
        Rd.Error[] refusals =
            [.. created.Results.Select(static one => one.Error), grown.Results[0].Error, altered.Results[0].Error, deleted.Results[0].Error];
        Assert.All(refusals, static refusal => Assert.Equal(Rd.ErrorCode.PolicyViolation, refusal.Code));

        // librdkafka's version of DeleteTopics has no message.
        Assert.All(refusals[..^1], static refusal => Assert.Contains("'production'", refusal.Reason));
    }
}
