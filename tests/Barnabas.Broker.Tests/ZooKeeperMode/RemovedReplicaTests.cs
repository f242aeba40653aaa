using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>Broker 1 leads a partition with one record. The test plays broker 2 and the controller, and writes the assignment.</summary>
[Slow]
public sealed class RemovedReplicaTests : IAsyncLifetime
{
    private const string Removing1 = """ "partitions":{"0":[2,1]},"removing_replicas":{"0":[1]} """;

    private ZooKeeperSite _site = null!;
    private string _topicId = "";

    private bool HasLog => Directory.Exists(_site.DirectoryOf("1/orders-0"));

    public async ValueTask InitializeAsync()
    {
        _site = await ZooKeeperSite.StartAsync(brokers: 1);
        await _site.CreateTopicAsync("orders", 1);
        await _site.ProduceAsync(1, "orders");
        _topicId = KafkaUuid.ToText(_site[1].Image.Topics.Find("orders")!.Id);
        var deposing = Operation.Multi(Operation.Delete("/controller"), Operation.Create("/controller", """{"brokerid":9}"""u8.ToArray()));
        Assert.True((await _site.Tool.SendAsync(deposing)).IsOk);
        await _site.SetAsync("/brokers/ids/2", $$"""{"endpoints":["PLAINTEXT://127.0.0.1:{{Ports.Next()}}"]}""");
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Fact]
    public async Task Replica_that_is_removed_by_hand_while_it_joins_the_isr_holds_nothing_up()
    {
        await AssignAsync(""" "partitions":{"0":[1,2]} """);
        var fetch = new FetchRequest { ReplicaId = 2, Topics = [new() { Topic = "orders", Partitions = [new() { FetchOffset = 1 }] }] };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(_site[1], fetch, 12)).Responses[0].Partitions[0].ErrorCode);

        // No controller has answered the leader's proposal yet.
        await AssignAsync(""" "partitions":{"0":[1]} """);
        await _site.DeleteAllAsync("/controller");

        Assert.Equal(1, await _site.ProduceAsync(1, "orders"));
    }

    [Fact]
    public async Task Order_to_delete_is_carried_out_when_the_move_ends()
    {
        await AssignAsync(Removing1);
        await OrderDeletionAsync(0);
        Assert.True(HasLog);

        await AssignAsync(""" "partitions":{"0":[2]} """);
        Assert.False(HasLog);
    }

    [Theory]
    [InlineData(""" "partitions":{"0":[1]} """)]
    [InlineData(""" "partitions":{"0":[1,2]},"adding_replicas":{"0":[1]} """)]
    public async Task Order_to_delete_is_dropped_when_the_replica_is_to_stay(string staying)
    {
        await AssignAsync(Removing1);
        await OrderDeletionAsync(0);
        await AssignAsync(staying);

        await AssignAsync(""" "partitions":{"0":[2]} """);
        Assert.True(HasLog);
    }

    [Fact]
    public async Task Order_to_delete_that_arrives_after_the_replica_was_added_again_is_ignored()
    {
        await AssignAsync(""" "partitions":{"0":[1,2]},"adding_replicas":{"0":[1]} """);
        await OrderDeletionAsync(0);

        await AssignAsync(""" "partitions":{"0":[2]} """);
        Assert.True(HasLog);
    }

    /// <summary>The broker applies what ZooKeeper has before it answers a controller, even if that orders nothing.</summary>
    private async Task AssignAsync(string assignment)
    {
        await _site.SetAsync("/brokers/topics/orders", $$"""{"version":3,"topic_id":"{{_topicId}}",{{assignment}}}""");
        await OrderDeletionAsync();
    }

    private async Task OrderDeletionAsync(params int[] partitions)
    {
        var order = new StopReplicaRequest
        {
            ControllerEpoch = 1,
            BrokerEpoch = -1,
            TopicStates = [new() { TopicName = "orders", PartitionStates = [.. partitions.Select(Deleting)] }],
        };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(_site[1], order, 4)).ErrorCode);

        static StopReplicaRequest.StopReplicaPartitionState Deleting(int index) => new() { PartitionIndex = index, DeletePartition = true };
    }
}
