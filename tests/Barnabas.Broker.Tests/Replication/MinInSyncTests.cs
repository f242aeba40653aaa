using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Configs;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using ClientPartition = Barnabas.Client.TopicPartition;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads every partition, and broker 3 is stopped.</summary>
public sealed class MinInSyncTests : IAsyncLifetime
{
    private const string Replicate = "barnabas.replicate.before.ack";
    private const short AcksNone = 0;
    private const short AcksLeader = 1;
    private const short AcksAll = -1;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private KafkaCluster _kafka = null!;

    private KafkaBroker Leader => _kafka.Node(1).Broker;

    public async ValueTask InitializeAsync()
    {
        _kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true });
        await _kafka.Node(3).StopAsync();
    }

    public ValueTask DisposeAsync() => _kafka.DisposeAsync();

    [Fact]
    public async Task Too_few_replicas_in_sync_refuse_acks_1_unless_the_topic_has_opted_out()
    {
        Partition orders = await CreateAsync("orders", [1, 3], minimum: 2);
        await CreateAsync("clicks", [1, 3], minimum: 2, (Replicate, "false"));
        await CreateAsync("views", [1, 3], minimum: 2, ("barnabas.flush.before.ack", "false"));

        Assert.Equal(
            [ErrorCode.NotEnoughReplicas, ErrorCode.None, ErrorCode.None],
            await ProduceAsync(AcksLeader, "orders", "clicks", "views"));
        Assert.Equal(
            [ErrorCode.NotEnoughReplicas, ErrorCode.NotEnoughReplicas],
            await ProduceAsync(AcksAll, "orders", "clicks"));
        Assert.Equal(0, orders.Log.LogEndOffset);

        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [ConfigResource.Topic("orders")] = [ConfigAlteration.Set(Replicate, "false")],
        };
        (await _kafka.Admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
        await Poll.UntilAsync("the leader has the setting", Bound, () => !orders.ReplicatesBeforeAck);
        Assert.Equal([ErrorCode.None], await ProduceAsync(AcksLeader, "orders"));
    }

    [Fact]
    public async Task Too_few_replicas_in_sync_take_acks_0()
    {
        Partition orders = await CreateAsync("orders", [1, 3], minimum: 2);
        await using var connection = await KafkaConnection.ConnectAsync(
            "127.0.0.1", Leader.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);

        await connection.SendWithoutResponseAsync(EmbeddedBroker.Encode(RequestOf(AcksNone, "orders"), 9));

        await Poll.UntilAsync("the record is written", Bound, () => orders.Log.LogEndOffset == 1);
    }

    [Theory]
    [InlineData(new[] { 1 }, new[] { 3 }, 2)]
    [InlineData(new[] { 1 }, new[] { 1, 3 }, 2)]
    [InlineData(new[] { 1, 2 }, new[] { 1, 3 }, 3)]
    public async Task Writes_go_on_during_a_move_and_after_its_cancellation(int[] replicas, int[] target, int minimum)
    {
        await CreateAsync("orders", replicas, minimum);

        // Metadata is applied in order, so the leader of a later topic knows of the move.
        await MoveAsync([.. target]);
        await CreateAsync("after-start", [1], minimum: 1);
        Assert.Equal([ErrorCode.None], await ProduceAsync(AcksAll, "orders"));

        await MoveAsync(null);
        await CreateAsync("after-cancellation", [1], minimum: 1);
        Assert.Equal([ErrorCode.None], await ProduceAsync(AcksAll, "orders"));

        async Task MoveAsync(ImmutableArray<int>? to)
        {
            Dictionary<ClientPartition, ImmutableArray<int>?> move = new() { [new ClientPartition("orders", 0)] = to };
            (await _kafka.Admin.AlterPartitionReassignmentsAsync(move)).EnsureSuccess();
        }
    }

    private static ProduceRequest RequestOf(short acks, params string[] topics) => new()
    {
        Acks = acks,
        TimeoutMs = 30_000,
        TopicData = [.. topics.Select(static topic => EmbeddedBroker.ProduceRequestOf(topic, 0, "x").TopicData[0])],
    };

    private async Task<IEnumerable<ErrorCode>> ProduceAsync(short acks, params string[] topics)
    {
        ProduceResponse response = await ZooKeeperSite.CallAsync(Leader, RequestOf(acks, topics), 9);
        return response.Responses.Select(static topic => topic.PartitionResponses[0].ErrorCode);
    }

    private async Task<Partition> CreateAsync(string topic, int[] replicas, int minimum, params (string Key, string Value)[] settings)
    {
        var configs = settings.ToImmutableDictionary(static setting => setting.Key, static setting => setting.Value)
            .Add("min.insync.replicas", $"{minimum}");
        (await _kafka.Admin.CreateTopicsAsync([new(topic) { Assignments = [[.. replicas]], Configs = configs }])).EnsureSuccess();
        Partition? partition = null;
        await Poll.UntilAsync(
            $"broker 1 leads {topic}", Bound, () => Leader.Partitions.Find(topic, 0, out partition) == ErrorCode.None);
        return partition!;
    }
}
