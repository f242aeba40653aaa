using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>What waits for a flush, on brokers that have no setting for it.</summary>
public sealed class DurableByDefaultTests : IAsyncLifetime
{
    private const string Topic = "orders";
    private const short AcksNone = 0;

    private readonly Dictionary<int, (KafkaBroker Broker, TestDisk Disk)> _nodes = [];
    private readonly TaskCompletionSource _released = new();
    private QuorumSite _site = null!;

    private KafkaBroker Leader => _nodes[1].Broker;

    public async ValueTask InitializeAsync() => _site = await QuorumSite.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _released.SetResult();
        foreach (var (_, disk) in _nodes.Values)
        {
            disk.Resume();
        }

        await _site.DisposeAsync();
    }

    [Theory]
    [InlineData(-1, 1, 1)]
    [InlineData(-1, 2, 1)]
    [InlineData(-1, 2, 2)]
    [InlineData(1, 1, 1)]
    [InlineData(1, 2, 1)]
    [InlineData(1, 2, 2)]
    public async Task A_record_is_neither_acknowledged_nor_read_before_its_flush(short acks, int replicas, int slowBroker)
    {
        await StartAsync(replicas);
        _nodes[slowBroker].Disk.Stall();

        var writing = ZooKeeperSite.CallAsync(Leader, RequestOf(acks), 9);
        await QuorumSite.UntilAsync(() => _nodes.Keys.All(id => ReplicaOn(id).Log.LogEndOffset == 2));

        // The long poll gives a wrong commit the time to show.
        Assert.Empty(await ReadAsync(maxWaitMs: 100));
        Assert.False(writing.IsCompleted);
        _nodes[slowBroker].Disk.Resume();
        Assert.Equal(ErrorCode.None, (await writing).Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(["new"], await ReadAsync(maxWaitMs: 30_000));
    }

    [Fact]
    public async Task A_record_without_an_acknowledgement_starts_the_flush_that_its_readers_wait_for()
    {
        await StartAsync(replicas: 1);
        await using var connection =
            await KafkaConnection.ConnectAsync("127.0.0.1", Leader.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);
        _nodes[1].Disk.Stall();

        await connection.SendWithoutResponseAsync(EmbeddedBroker.Encode(RequestOf(AcksNone), 9));
        await QuorumSite.UntilAsync(() => ReplicaOn(1).Log.LogEndOffset == 2);

        Assert.Empty(await ReadAsync(maxWaitMs: 100));
        _nodes[1].Disk.Resume();
        Assert.Equal(["new"], await ReadAsync(maxWaitMs: 30_000));
    }

    [Theory]
    [InlineData("barnabas.replicate.before.ack=false")]
    [InlineData("barnabas.flush.before.ack=false")]
    public async Task Acks_1_waits_for_no_follower_after_an_opt_out(string setting)
    {
        await StartAsync(replicas: 2, setting, "replica.lag.time.max.ms=600000");
        _nodes[2].Disk.OnWrite = _released.Task.Wait;

        var response = await ZooKeeperSite.CallAsync(Leader, RequestOf(acks: 1), 9);

        Assert.Equal(ErrorCode.None, response.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(1, ReplicaOn(1).HighWatermark);
    }

    [Fact]
    public async Task Brokers_that_opt_out_wait_for_no_flush()
    {
        await StartAsync(replicas: 2, "barnabas.flush.before.ack=false");
        _nodes[1].Disk.Stall();
        _nodes[2].Disk.Stall();

        var response = await ZooKeeperSite.CallAsync(Leader, RequestOf(acks: -1), 9);

        Assert.Equal(ErrorCode.None, response.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(["new"], await ReadAsync(maxWaitMs: 30_000));
    }

    [Fact]
    public async Task The_default_is_not_stored_in_the_metadata()
    {
        await StartAsync(replicas: 1);

        Assert.Empty(Leader.Image.Configurations.OfTopic(Topic));
    }

    [Fact]
    [Slow]
    public async Task A_failover_of_many_partitions_waits_for_no_flush()
    {
        const int Partitions = 100;
        await StartAsync(replicas: 3);
        await using (var admin = ZooKeeperSite.AdminOf(Leader))
        {
            var assignments = Enumerable.Repeat<ImmutableArray<int>>([1, 2, 3], Partitions);
            (await admin.CreateTopicsAsync([new NewTopic("many") { Assignments = [.. assignments] }])).EnsureSuccess();
        }

        await Task.WhenAll(Enumerable.Range(0, Partitions).Select(index => Wait.UntilAsync(async () =>
        {
            ProduceRequest request = EmbeddedBroker.ProduceRequestOf("many", 0, "old");
            request.TopicData[0].PartitionData[0].Index = index;
            return (await ZooKeeperSite.CallAsync(Leader, request, 9)).Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None;
        })));
        using var released = new ManualResetEventSlim();
        _nodes[2].Disk.OnFlush = released.Wait;
        _nodes[3].Disk.OnFlush = released.Wait;
        try
        {
            await Leader.KillAsync();

            await QuorumSite.UntilAsync(() => _nodes[2].Broker.Partitions.FindTopic("many", Guid.Empty)!.Hosted
                .Count(static replica => replica.Role.IsLeader && replica.HighWatermark == replica.Log.LogEndOffset) == Partitions);
        }
        finally
        {
            _nodes[2].Disk.OnFlush = null;
            _nodes[3].Disk.OnFlush = null;
            released.Set();
        }

        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(_nodes[2].Broker, "many"));
    }

    private static ProduceRequest RequestOf(short acks)
    {
        ProduceRequest request = EmbeddedBroker.ProduceRequestOf(Topic, 0, "new");
        request.Acks = acks;
        return request;
    }

    /// <summary>Writes a first record, because a stalled disk also creates no file.</summary>
    private async Task StartAsync(int replicas, params string[] settings)
    {
        foreach (int id in Enumerable.Range(1, replicas))
        {
            var disk = DataDisk.Create(out TestDisk data);
            _nodes[id] = (await _site.StartBrokerAsync(id, adjust: options => options with { Disk = disk }, settings: settings), data);
        }

        await QuorumSite.CreateTopicAsync(Leader, Topic, [.. _nodes.Keys]);
        await QuorumSite.UntilWrittenAsync(Leader, Topic);
    }

    private Partition ReplicaOn(int id) => _nodes[id].Broker.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0)!;

    private async Task<List<string>> ReadAsync(int maxWaitMs) =>
        EmbeddedBroker.ValuesOf(await ZooKeeperSite.CallAsync(Leader, EmbeddedBroker.FetchRequestOf(Topic, 1, maxWaitMs: maxWaitMs), 11));
}
