using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Sharing;
using Barnabas.Client.Tests.Sharing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Clusters;

/// <summary>
/// Broker 2 freezes: it answers nothing, keeps its connections open, and stays in the metadata. The clock is real, and
/// no request times out within a test. <see cref="SilentBrokersTests"/> has the exact times.
/// </summary>
[Slow]
public sealed class FrozenBrokerTests : IAsyncDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly FakeCluster _cluster = new(TimeProvider.System, brokers: 3);

    public FrozenBrokerTests()
    {
        foreach (FakePartition partition in _cluster.AddTopic("orders", partitions: 2).Partitions)
        {
            partition.MoveTo(2);
        }
    }

    private FakeBroker Frozen => _cluster.Broker(2);

    private FakePartition Moving => _cluster.Partition("orders", 0);

    private ProducerOptions Producing => Connect(new ProducerOptions { DeliveryTimeoutMs = int.MaxValue }, _cluster);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(ApiKey.ListOffsets)]
    [InlineData(ApiKey.Fetch)]
    public async Task Consumer_follows_the_leader(ApiKey unanswered)
    {
        Frozen.On(unanswered, FakeReply.Never);
        var options = Connect(new ConsumerOptions { AutoOffsetReset = AutoOffsetReset.Earliest }, _cluster);
        await using var consumer = new KafkaConsumer<string?, string>(options);
        consumer.Assign([Orders]);
        var polling = consumer.PollAsync(Bound).AsTask();
        await Frozen.AskedAsync(unanswered);
        Freeze();

        Moving.MoveTo(3);
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        batch.Append(1000, null, Encoding.UTF8.GetBytes("a lamp"));
        Moving.Append(batch.ToArray());

        Assert.Equal("a lamp", Assert.Single(await polling).Value);
    }

    [Fact]
    public async Task Share_consumer_follows_the_leader()
    {
        await using var queue = new ScriptedQueue(brokers: 3);
        queue.Cluster.Partition("jobs", 0).MoveTo(2);
        queue.Cluster.Broker(2).Next(ApiKey.ShareFetch, FakeReply.Never);
        queue.Offer(1);
        var options = Connect(new ShareConsumerOptions { GroupId = "workers" }, queue.Cluster);
        await using var consumer = new KafkaShareConsumer<string?, string>(options);
        consumer.Subscribe(["jobs"]);
        var polling = consumer.PollAsync(Bound);
        await queue.Cluster.Broker(2).AskedAsync(ApiKey.ShareFetch);

        queue.Cluster.Partition("jobs", 0).MoveTo(3);

        Assert.Equal("0", Assert.Single(await polling).Value);
    }

    [Fact]
    public async Task Commit_follows_the_coordinator()
    {
        _cluster.MoveCoordinator("billing", 2);
        await using var consumer = new KafkaConsumer<string?, string>(Connect(new ConsumerOptions { GroupId = "billing" }, _cluster));
        await CommitAsync(1);
        Freeze();
        Task committing = CommitAsync(2);
        await Frozen.AskedAsync(ApiKey.OffsetCommit, 2);

        _cluster.MoveCoordinator("billing", 3);

        await committing;
        Assert.Equal(2, _cluster.Group("billing").Offsets[("orders", 0)].Offset);

        Task CommitAsync(long offset) => consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(offset) });
    }

    [Fact]
    public async Task Transactional_producer_follows_the_coordinator()
    {
        _cluster.MoveCoordinator("payments", 2);
        Frozen.On(ApiKey.InitProducerId, FakeReply.Never);
        await using var producer = new KafkaProducer<string?, string>(Producing with { TransactionalId = "payments" });
        Task starting = producer.InitTransactionsAsync();
        await Frozen.AskedAsync(ApiKey.InitProducerId);
        Freeze();

        _cluster.MoveCoordinator("payments", 3);

        await starting.WaitAsync(Bound);
        Assert.Equal(1, _cluster.Broker(3).Count(ApiKey.InitProducerId));
    }

    [Fact]
    public async Task Producer_follows_one_partition_although_another_in_the_same_request_stays()
    {
        await using var producer = new KafkaProducer<string?, string>(Producing with { LingerMs = 3_600_000 });
        await producer.PartitionsForAsync("orders");
        Frozen.On(ApiKey.Produce, FakeReply.Never);
        Task moved = producer.SendAsync(new("orders", 0, null, null, "a lamp"));
        Task stayed = producer.SendAsync(new("orders", 1, null, null, "a desk"));
        Task flushing = producer.FlushAsync();
        var asked = (ProduceRequest)(await Frozen.AskedAsync(ApiKey.Produce)).Body;
        Freeze();

        Moving.MoveTo(3);
        await moved.WaitAsync(Bound);
        Assert.Equal(2, asked.TopicData[0].PartitionData.Count);
        Assert.False(stayed.IsCompleted);

        // Now the producer waits for its next connection to the frozen broker.
        await Frozen.AskedAsync(ApiKey.ApiVersions, Frozen.Requests.TakeWhile(one => one.Body != asked).Count(IsFirstOfConnection) + 1);
        _cluster.Partition("orders", 1).MoveTo(1);
        await flushing.WaitAsync(Bound);
        Assert.Equal([1, 1], _cluster.Topics[0].Partitions.Select(static partition => partition.EndOffset));

        static bool IsFirstOfConnection(FakeRequest request) => request.Key == ApiKey.ApiVersions;
    }

    [Fact]
    public async Task Producer_that_starts_after_the_freeze_follows_the_leader()
    {
        Freeze();
        await using var producer = new KafkaProducer<string?, string>(Producing);
        await producer.PartitionsForAsync("orders");
        Moving.MoveTo(3);

        await producer.SendAsync(new("orders", 0, null, null, "a lamp")).WaitAsync(Bound);

        Assert.Equal(1, Moving.EndOffset);
    }

    [Fact]
    public async Task Producer_without_retries_sends_nothing_twice()
    {
        await using var producer = new KafkaProducer<string?, string>(Producing with { EnableIdempotence = false, Retries = 0 });
        await producer.SendAsync(new("orders", 0, null, null, "a book"));
        Freeze();
        Task sending = producer.SendAsync(new("orders", 0, null, null, "a lamp"));
        await Frozen.AskedAsync(ApiKey.Produce, 2);

        Moving.MoveTo(3);

        await Assert.ThrowsAsync<KafkaException>(() => sending.WaitAsync(Bound));
        await producer.SendAsync(new("orders", 0, null, null, "a desk")).WaitAsync(Bound);
        Assert.Equal(1, _cluster.Broker(3).Count(ApiKey.Produce));
    }

    private static T Connect<T>(T options, FakeCluster cluster)
        where T : ClientOptions => (T)((ClientOptions)options with
        {
            BootstrapServers = cluster.BootstrapServers,
            Dialer = cluster.Dialer,
            RequestTimeoutMs = 600_000,
        });

    private void Freeze()
    {
        foreach (ApiKey key in Frozen.Versions.Keys)
        {
            Frozen.On(key, FakeReply.Never);
        }
    }
}
