using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Membership;

/// <summary>Two processes with one node.id, as after a pod was deleted by force while its machine was out of reach.</summary>
[Slow]
public sealed class ReplacedBrokerTests
{
    private const string Topic = "orders";

    [Fact]
    public async Task Replaced_process_stops_and_leaves_its_successor_alone()
    {
        await using var site = await QuorumSite.StartAsync(null, "broker.session.timeout.ms=4000");
        var leader = await site.StartBrokerAsync(1);
        var old = await site.StartBrokerAsync(2, "old");
        await QuorumSite.CreateTopicAsync(leader, Topic, 1, 2);
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        site.Network.CutOff("old");
        var successor = await site.StartBrokerAsync(2, "new");
        await QuorumSite.UntilAsync(() => site.PartitionOf(Topic) is { Isr.Length: 2 } partition && partition.DirectoryOf(2) == site.Controller.Image.Cluster.Broker(2)!.Directories[0]);
        var (registration, directory) = (site.Controller.Image.Cluster.Broker(2)!, site.PartitionOf(Topic).DirectoryOf(2));

        site.Network.Heal("old");

        var failure = await Assert.ThrowsAsync<BrokerStartException>(() => old.Failed.WaitAsync(TimeSpan.FromSeconds(60)));
        Assert.Contains("node.id 2", failure.Message);
        Assert.Contains("new:9092", failure.Message);
        await old.StopAsync();
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        Assert.Equal((registration.Epoch, directory), (site.Controller.Image.Cluster.Broker(2)!.Epoch, site.PartitionOf(Topic).DirectoryOf(2)));
        Assert.False(successor.Failed.IsCompleted);
    }

    [Fact]
    public async Task Leader_refuses_the_fetch_of_an_earlier_incarnation_before_it_has_seen_the_new_one()
    {
        await using var site = await QuorumSite.StartAsync(null, "broker.session.timeout.ms=600000");
        var leader = await site.StartBrokerAsync(1);
        await site.StartBrokerAsync(2);
        site.Network.CutOff("broker-2");
        await QuorumSite.CreateTopicAsync(leader, Topic, 1, 2);
        await QuorumSite.UntilAsync(() => leader.Partitions.Find(Topic, 0, out _) == ErrorCode.None);
        long epoch = site.Controller.Image.Cluster.Broker(2)!.Epoch;

        Assert.Equal(ErrorCode.NotLeaderOrFollower, await FetchAsync(epoch - 1));
        Assert.Equal(ErrorCode.None, await FetchAsync(epoch));

        async Task<ErrorCode> FetchAsync(long brokerEpoch)
        {
            var request = new FetchRequest
            {
                ReplicaState = new() { ReplicaId = 2, ReplicaEpoch = brokerEpoch },
                Topics = [new() { TopicId = leader.Image.Topics.Find(Topic)!.Id, Partitions = [new() { PartitionMaxBytes = 1000 }] }],
            };
            return (await ZooKeeperSite.CallAsync(leader, request, 15)).Responses[0].Partitions[0].ErrorCode;
        }
    }

    [Fact]
    public async Task Broker_that_was_unregistered_registers_again()
    {
        await using var site = await QuorumSite.StartAsync();
        var broker = await site.StartBrokerAsync(1);
        await QuorumSite.CreateTopicAsync(broker, Topic, 1);
        long epoch = site.Controller.Image.Cluster.Broker(1)!.Epoch;

        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(broker, new UnregisterBrokerRequest { BrokerId = 1 }, 0)).ErrorCode);

        await QuorumSite.UntilAsync(() => broker.Image.Cluster.Broker(1) is { Fenced: false } again && again.Epoch > epoch);
        await QuorumSite.UntilWrittenAsync(broker, Topic);
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(broker, new InitProducerIdRequest { TransactionalId = null }, 4)).ErrorCode);
        Assert.False(broker.Failed.IsCompleted);
    }

    [Fact]
    public async Task Nobody_takes_the_id_of_the_broker_in_the_active_controller()
    {
        await using var kafka = await KafkaCluster.StartAsync(
            ("process.roles", "broker,controller"), ("listeners", "PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0"), ("controller.listener.names", "CONTROLLER"));
        var intruder = InMemoryController.RegistrationOf(1);
        intruder.ClusterId = kafka.Broker.ClusterId;

        var response = await new HandlerChannel([.. kafka.Broker.ControllerApis.Handlers]).AskAsync(ApiKey.BrokerRegistration, _ => intruder);

        Assert.Equal(ErrorCode.DuplicateBrokerRegistration, response.ErrorCode);
    }
}
