using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using static Barnabas.Interop.Tests.Sasl.SaslBroker;

namespace Barnabas.Interop.Tests.Sasl;

/// <summary>Three nodes that log in to each other, with SASL, certificates or both, on the listeners of controllers and of brokers.</summary>
public sealed class SaslClusterTests
{
    [Theory]
    [InlineData("SCRAM-SHA-512", BrokerKind.Barnabas)]
    [InlineData("PLAIN", BrokerKind.Apache)]
    [InlineData("OAUTHBEARER", BrokerKind.Apache)]
    [InlineData("PLAIN", BrokerKind.Apache, "SASL_SSL")]
    [InlineData("PLAIN", BrokerKind.Apache, "SSL")]
    public async Task Nodes_elect_a_controller_replicate_and_end_transactions(string mechanism, BrokerKind third, string protocol = "SASL_PLAINTEXT")
    {
        Storm.Require(when: third == BrokerKind.Apache);
        await using BrokerProcess one = new(BrokerKind.Barnabas), two = new(BrokerKind.Barnabas), three = new(third);
        BrokerProcess[] nodes = [one, two, three];
        if (protocol != "SASL_PLAINTEXT")
        {
            await RequireCertificatesAsync(nodes, one.Directory);
        }

        await Task.WhenAll(nodes.Select((node, index) => StartAsync(node, index + 1, nodes, mechanism, protocol)));
        await using AdminClient admin = new(new() { BootstrapServers = one.Bootstrap });
        await Poll.UntilAsync("three brokers", TimeSpan.FromMinutes(2), async () => (await admin.DescribeClusterAsync()).Nodes.Length == 3);
        await using KafkaProducer<string, string> producer = new(new() { BootstrapServers = one.Bootstrap, TransactionalId = "t" });
        await using KafkaConsumer<string, string> consumer = new(ConsumerOptions.FromProperties(new Dictionary<string, string>
        {
            ["bootstrap.servers"] = two.Bootstrap,
            ["isolation.level"] = "read_committed",
            ["auto.offset.reset"] = "earliest",
        }));

        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        for (int partition = 0; partition < 3; partition++)
        {
            await producer.SendAsync(new("orders", "key", "value") { Partition = partition });
        }

        await producer.CommitTransactionAsync();

        consumer.Assign([new("orders", 0), new("orders", 1), new("orders", 2)]);
        int read = 0;
        await Poll.UntilAsync("the committed records", TimeSpan.FromMinutes(2), async () => (read += (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count) == 3);
        Assert.All(nodes, static node => Assert.DoesNotMatch($"{Password}|failed authentication", node.Log));
    }

    private static async Task RequireCertificatesAsync(BrokerProcess[] nodes, string stores)
    {
        (await Tool.RunAsync("sh", [Path.Combine(Repository.Root, "tests", "Barnabas.Interop.Tests", "Scripts", "make_stores.sh"), stores])).Succeeded();
        foreach (BrokerProcess node in nodes)
        {
            node.Set("ssl.keystore.location", $"{stores}/broker.jks");
            node.Set("ssl.keystore.password", "store-secret");
            node.Set("ssl.key.password", "key-secret");
            node.Set("ssl.truststore.location", $"{stores}/trust.jks");
            Array.ForEach(["internal", "controller"], listener => node.Set($"listener.name.{listener}.ssl.client.auth", "required"));
        }
    }

    private static async Task StartAsync(BrokerProcess node, int id, BrokerProcess[] nodes, string mechanism, string protocol)
    {
        string listeners = $"PLAINTEXT://{node.Bootstrap},INTERNAL://127.0.0.1:{Ports.Next()}";
        string entry = mechanism switch
        {
            "PLAIN" => $"{Plain} username=node password={Password} user_node={Password};",
            "OAUTHBEARER" => $"{OAuth} unsecuredLoginStringClaim_sub=node;",
            _ => $"{Scram} username=node password={Password};",
        };
        node.Set("node.id", $"{id}");
        node.Set("controller.quorum.voters", string.Join(',', nodes.Select(static (voter, index) => $"{index + 1}@127.0.0.1:{voter.ControllerPort}")));
        node.Set("listeners", $"{listeners},CONTROLLER://127.0.0.1:{node.ControllerPort}");
        node.Set("advertised.listeners", listeners);
        node.Set("listener.security.protocol.map", $"PLAINTEXT:PLAINTEXT,INTERNAL:{protocol},CONTROLLER:{protocol}");
        node.Set("inter.broker.listener.name", "INTERNAL");
        node.Set("transaction.state.log.num.partitions", "1");
        Array.ForEach(["num.partitions", "default.replication.factor", "min.insync.replicas"], key => node.Set(key, "3"));
        Array.ForEach(["sasl.enabled.mechanisms", "sasl.mechanism.inter.broker.protocol", "sasl.mechanism.controller.protocol"], key => node.Set(key, mechanism));
        Array.ForEach(["internal", "controller"], listener => node.Set($"listener.name.{listener}.{mechanism.ToLowerInvariant()}.sasl.jaas.config", entry));
        await node.FormatAsync("--add-scram", $"SCRAM-SHA-512=[name=node,password={Password}]");
        await node.StartAsync();
    }
}
