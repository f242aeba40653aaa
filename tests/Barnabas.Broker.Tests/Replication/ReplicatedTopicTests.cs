using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads a partition that broker 2 follows. Broker 3 keeps the quorum alive.</summary>
[Slow]
public sealed class ReplicatedTopicTests : IAsyncLifetime
{
    private static readonly TopicPartition Orders = new("orders", 0);

    private KafkaCluster _kafka = null!;

    public async ValueTask InitializeAsync()
    {
        _kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, InMemoryConnections = true });
        (await _kafka.Admin.CreateTopicsAsync([new NewTopic(Orders.Topic) { Assignments = [[1, 2]] }])).EnsureSuccess();
        await SendAsync("on both");
    }

    public ValueTask DisposeAsync() => _kafka.DisposeAsync();

    [Theory]
    [InlineData(false, "on both", "alone", "afterwards")]
    [InlineData(true, "on both", "afterwards")]
    public async Task What_a_leader_has_committed_alone_is_lost_only_by_an_unclean_election(bool isUnclean, params string[] expected)
    {
        await _kafka.Node(2).StopAsync();
        await SetAsync(ConfigResource.Topic(Orders.Topic), "min.insync.replicas", "1");
        await SendAsync("alone");
        await _kafka.Node(1).StopAsync();
        await _kafka.Node(2).StartAgainAsync();
        await Wait.UntilAsync(() => Task.FromResult(_kafka.Node(2).Broker.Image.Topics.Partition(Orders.Topic, 0)!.Leader != 1));
        if (isUnclean)
        {
            (await _kafka.Admin.ElectLeadersAsync(ElectionType.Unclean, [Orders])).EnsureSuccess();
        }

        await _kafka.Node(1).StartAgainAsync();
        await SendAsync("afterwards");

        foreach (int broker in (int[])[1, 2])
        {
            // A follower serves consumers only while it is in the ISR.
            var partitions = _kafka.Node(broker).Broker.Partitions;
            await Wait.UntilAsync(() => Task.FromResult(partitions.FindTopic(Orders.Topic, Guid.Empty)?.Find(0) is { Repair.IsOutOfSync: false }));
            await Wait.UntilAsync(async () => await ReadAsync(broker) is [.., "afterwards"]);
            Assert.Equal(expected, await ReadAsync(broker));
        }
    }

    [Fact]
    public async Task Later_requests_of_a_connection_are_appended_while_the_first_waits_for_followers()
    {
        const int debuggingConsumer = -2;
        await using var connection = await ConnectAsync(1);
        _kafka.Node(2).CutOff();

        Task<ProduceResponse> first = ProduceAsync("first"), second = ProduceAsync("second");

        await Wait.UntilAsync(async () => await ReadAsync(1, debuggingConsumer) is [_, "first", "second"]);
        Assert.Equal(["on both"], await ReadAsync(1));
        Assert.False(first.IsCompleted);
        _kafka.Node(2).Heal();
        Assert.Equal([(ErrorCode.None, 1L), (ErrorCode.None, 2L)], (await Task.WhenAll(first, second)).Select(OutcomeOf));

        Task<ProduceResponse> ProduceAsync(string value) =>
            EmbeddedBroker.CallAsync(connection, EmbeddedBroker.ProduceRequestOf(Orders.Topic, _kafka.Time.GetUtcNow().ToUnixTimeMilliseconds(), value), 9);

        static (ErrorCode, long) OutcomeOf(ProduceResponse response) => (response.Responses[0].PartitionResponses[0].ErrorCode, response.Responses[0].PartitionResponses[0].BaseOffset);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Broker_that_does_not_lead_tells_a_producer_where_the_leader_is(int asked)
    {
        await Wait.UntilAsync(() => Task.FromResult(_kafka.Node(asked).Broker.Image.Topics.Find(Orders.Topic) is not null));
        await using var connection = await ConnectAsync(asked);

        var response = await EmbeddedBroker.CallAsync(connection, EmbeddedBroker.ProduceRequestOf(Orders.Topic, 0, "astray"), 10);

        var partition = response.Responses[0].PartitionResponses[0];
        Assert.Equal((ErrorCode.NotLeaderOrFollower, 1, 0), (partition.ErrorCode, partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch));
        Assert.Equal([(1, _kafka.Node(1).Broker.Listeners[0].Port)], response.NodeEndpoints.Select(static node => (node.NodeId, node.Port)));
    }

    [Fact]
    public async Task Consumer_with_an_old_leader_epoch_is_told_the_current_one()
    {
        await _kafka.Node(1).StopAsync();
        await SetAsync(ConfigResource.Topic(Orders.Topic), "min.insync.replicas", "1");
        await SendAsync("to the new leader");
        await using var connection = await ConnectAsync(2);
        var request = EmbeddedBroker.FetchRequestOf(Orders.Topic, 0);
        (request.Topics[0].TopicId, request.Topics[0].Partitions[0].CurrentLeaderEpoch) = (_kafka.Node(2).Broker.Image.Topics.Find(Orders.Topic)!.Id, 0);

        var response = await EmbeddedBroker.CallAsync(connection, request, 16);

        var partition = response.Responses[0].Partitions[0];
        Assert.Equal((ErrorCode.FencedLeaderEpoch, 2, 1), (partition.ErrorCode, partition.CurrentLeader.LeaderId, partition.CurrentLeader.LeaderEpoch));
        Assert.Equal([(2, _kafka.Node(2).Broker.Listeners[0].Port)], response.NodeEndpoints.Select(static node => (node.NodeId, node.Port)));
    }

    [Fact]
    public async Task Leader_that_is_cut_off_disconnects_its_clients()
    {
        await using var connection = await ConnectAsync(1);
        var poll = EmbeddedBroker.CallAsync(connection, EmbeddedBroker.FetchRequestOf(Orders.Topic, 1, maxWaitMs: 25_000), 11);

        _kafka.Node(1).CutOff();

        await Assert.ThrowsAnyAsync<IOException>(() => poll);
    }

    [Fact]
    public async Task Number_of_fetchers_changes_while_records_are_copied()
    {
        (await _kafka.Admin.CreateTopicsAsync([new NewTopic("wide") { Assignments = [[1, 2], [1, 2]] }])).EnsureSuccess();
        foreach (int fetchers in (int[])[2, 1])
        {
            await Task.WhenAll(SendAsync("meanwhile"), SetAsync(ConfigResource.Broker(2), "num.replica.fetchers", $"{fetchers}"));

            await Wait.UntilAsync(async () =>
            {
                await SendAsync("afterwards");
                return _kafka.Node(1).Broker.Disconnect("broker-2-fetcher") == fetchers;
            });
        }
    }

    private async Task SendAsync(string value)
    {
        await using var producer = _kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(Orders.Topic, "", value));
    }

    private async Task SetAsync(ConfigResource resource, string key, string value) => (await _kafka.Admin.IncrementalAlterConfigsAsync(
        new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [resource] = [ConfigAlteration.Set(key, value)] })).EnsureSuccess();

    private Task<KafkaConnection> ConnectAsync(int broker) =>
        KafkaConnection.ConnectAsync("127.0.0.1", _kafka.Node(broker).Broker.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);

    private async Task<List<string>> ReadAsync(int broker, int replicaId = -1)
    {
        await using var connection = await ConnectAsync(broker);
        var request = EmbeddedBroker.FetchRequestOf(Orders.Topic, 0);
        request.ReplicaId = replicaId;
        return EmbeddedBroker.ValuesOf(await EmbeddedBroker.CallAsync(connection, request, 11));
    }
}
