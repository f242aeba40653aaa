using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Nodes of Apache Kafka 4.3 or 4.4 and ours in one cluster.</summary>
public sealed class MixedClusterTests
{
    [Theory]
    [InlineData(BrokerKind.Barnabas, BrokerKind.Barnabas, BrokerKind.Apache)]
    [InlineData(BrokerKind.Apache, BrokerKind.Apache, BrokerKind.Barnabas)]
    public async Task Topics_are_created_while_each_controller_is_killed(BrokerKind first, BrokerKind second, BrokerKind third)
    {
        ApacheKafka.Require();
        Storm.Require();
        await using Cluster cluster = await Cluster.StartAsync(first, second, third);
        foreach (BrokerProcess killed in cluster.Nodes)
        {
            await killed.KillAsync();
            foreach (BrokerProcess other in cluster.Brokers.Where(other => other != killed))
            {
                await cluster.CreateTopicAsync(other);
            }

            await killed.StartAsync();
            await cluster.CreateTopicAsync(killed);
        }

        await cluster.AgreesAsync();
    }

    [Fact]
    public async Task Apache_broker_serves_its_clients_with_our_controllers()
    {
        Storm.Require();
        ApacheKafka.Require();
        await using Cluster cluster = await Cluster.StartSeparateAsync(BrokerKind.Apache);
        BrokerProcess broker = cluster.Brokers[0];

        await TopicAdmin.CreateAsync(broker.Port, "orders", 2, "retention.ms=7654321");
        (await Tool.KcatAsync(broker.Bootstrap, "-P -t orders -p 1 -X enable.idempotence=true", "a\nb\n")).Succeeded();

        Assert.Equal(["a", "b"], (await Tool.KcatAsync(broker.Bootstrap, "-G readers -X auto.offset.reset=earliest -c 2 -q orders")).Succeeded().Lines);
        await cluster.WithoutLeaderAsync(static leader => leader.KillAsync(), static leader => leader.StartAsync());
        await TopicAdmin.GrowAsync(broker.Port, "orders", 3);
        await cluster.AgreesAsync();
    }

    [Fact]
    public async Task A_cluster_that_Kafka_4_4_has_formatted_is_joined_taken_over_and_handed_back()
    {
        ApacheKafka.Require("4.4");
        (string Key, string Value)[] settings =
        [
            ("offsets.topic.num.partitions", "1"),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", "User:ANONYMOUS"),
        ];
        await using Cluster cluster = await Cluster.StartAsync(node => Array.ForEach(settings, one => node.Set(one.Key, one.Value)), BrokerKind.Apache44);
        BrokerProcess controller = cluster.Controllers[0];
        await using BrokerProcess broker = new(BrokerKind.Barnabas, null, [.. BrokerProcess.ShortSessions, .. settings]);
        broker.Join(2, cluster.Controllers);
        broker.Set("process.roles", "broker");
        broker.Set("listeners", $"PLAINTEXT://{broker.Bootstrap}");
        await broker.FormatAsync();
        await broker.StartAsync();
        await cluster.CreateTopicAsync(broker, partitions: 2, name: "orders");

        int rounds = 0;
        await UseAsync();
        await ReplaceAsync(controller, BrokerKind.Barnabas);
        if (Tier.Choose(false, false, true))
        {
            await ReplaceAsync(broker, BrokerKind.Apache44);
        }

        await ReplaceAsync(controller, BrokerKind.Apache44);

        async Task ReplaceAsync(BrokerProcess node, BrokerKind kind)
        {
            await node.StopAsync();
            node.Kind = kind;
            await node.StartAsync();
            await UseAsync();
        }

        // Each round writes the metadata records that are new in 4.4, and continues with the records, offsets and ACLs of the rounds before it.
        async Task UseAsync()
        {
            string[] values = [$"a{++rounds}", $"b{rounds}"];
            (await Tool.KcatAsync(broker.Bootstrap, "-P -t orders -p 0", $"{values[0]}\n")).Succeeded();
            (await Tool.KcatAsync(broker.Bootstrap, "-P -t orders -p 1", $"{values[1]}\n")).Succeeded();
            Assert.Equal(values, (await Tool.KcatAsync(broker.Bootstrap, "-G readers -X auto.offset.reset=earliest -c 2 -q orders")).Succeeded().Lines.Order());

            await using WireConnection wire = await WireConnection.ConnectAsync(controller.ControllerPort);
            ControllerRegistrationRequest gone = new() { ControllerId = 7, Listeners = [new() { Name = "CONTROLLER", Host = "127.0.0.1", Port = 1 }] };
            Assert.Equal(ErrorCode.None, (await wire.AskAsync(gone, 0)).ErrorCode);
            await using AdminClient admin = new(new AdminOptions { BootstrapServers = broker.Bootstrap });
            await admin.UnregisterControllerAsync(gone.ControllerId);
            Assert.Equal(ErrorCode.ControllerIdNotRegistered, (await wire.AskAsync(new UnregisterControllerRequest { ControllerId = 7 }, 0)).ErrorCode);

            AclBinding range = new(AclResourceType.Topic, "orders", "User:alice", AclOperation.Read) { Host = $"10.{rounds}.0.0/16" };
            (await admin.CreateAclsAsync([range])).EnsureSuccess();
            await Wait.UntilAsync(async () => (await admin.DescribeAclsAsync(new())).Length == rounds);
            var levels = (await admin.DescribeFeaturesAsync()).Finalized;
            Assert.Equal((33, 2), (levels["metadata.version"].Highest, levels["share.version"].Highest));
        }
    }
}
