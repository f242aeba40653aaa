using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Testing.Tests.Clusters;

public sealed class ClusterHookTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly TopicPartition Orders = new("orders", 0);

    public static TheoryData<bool, bool> Media => new() { { false, false }, { true, false }, { false, true }, { true, true } };

    [Theory]
    [MemberData(nameof(Media))]
    public async Task Memory_stands_in_for_disk_and_network(bool inMemoryDisk, bool inMemoryConnections)
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = inMemoryDisk, InMemoryConnections = inMemoryConnections });
        Assert.Equal(!inMemoryDisk, Directory.Exists(kafka.DataDirectory));
        await kafka.CreateTopicAsync("orders", 3, ("segment.bytes", "1048576"));
        await using var producer = kafka.CreateProducer<int, byte[]>();
        byte[] value = new byte[1000];
        await Task.WhenAll(Enumerable.Range(0, 5000).Select(key => producer.SendAsync(new("orders", key, value))));
        await kafka.RestartAsync();
        await using var consumer = kafka.CreateConsumer<int, byte[]>("readers");
        consumer.Subscribe(["orders"]);

        var read = new HashSet<int>();
        using var bound = new CancellationTokenSource(Bound);
        while (read.Count < 5000)
        {
            foreach (var record in await consumer.PollAsync(Bound, bound.Token))
            {
                Assert.True(read.Add(record.Key));
                Assert.Equal(1000, record.Value.Length);
            }
        }

        await consumer.CommitAsync();
        Assert.Equal(5000, (await kafka.ConsumedAsync("readers", "orders")).Values.Sum());
    }

    [Fact]
    public async Task Killed_broker_on_a_memory_disk_recovers_what_was_acknowledged()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await using var producer = kafka.CreateProducer<int, int>();
        for (int i = 0; i < 20; i++)
        {
            await producer.SendAsync(new("orders", i, i));
        }

        await kafka.KillAsync();
        await kafka.StartAgainAsync();
        Assert.Equal(20, await EndOffsetAsync(kafka));
        Assert.Equal(20, (await producer.SendAsync(new("orders", 20, 20))).Offset);
    }

    [Fact]
    public async Task Retention_follows_the_clusters_time()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders", 1, ("retention.ms", "3600000"), ("segment.ms", "60000"));
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "old"));
        kafka.Time.Advance(TimeSpan.FromHours(2));
        await producer.SendAsync(new("orders", "key", "new"));
        kafka.Time.Advance(TimeSpan.FromMinutes(10));

        await kafka.UntilAsync(async cancellation => await OffsetAsync(kafka, OffsetSpec.Earliest, cancellation) == 1, "the old record is deleted");
        Assert.Equal(2, await EndOffsetAsync(kafka));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Member_that_is_gone_leaves_its_group_when_its_session_is_over(GroupProtocol protocol)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders", 2);
        var options = new ConsumerOptions { GroupId = "readers", GroupProtocol = protocol, ClientId = "gone" };
        var gone = kafka.CreateConsumer<string, string>(options);
        gone.Subscribe(["orders"]);
        await PollUntilAsync(gone, () => gone.Assignment.Count == 2);
        var group = await kafka.GroupSettledAsync("readers", 1);
        Assert.Equal(2, group!.Members[0].Assignment.Length);

        kafka.Replies.On(ApiKey.Heartbeat, FakeReply.Drop);
        kafka.Replies.On(ApiKey.ConsumerGroupHeartbeat, FakeReply.Drop);
        kafka.Replies.On(ApiKey.LeaveGroup, FakeReply.Drop);
        kafka.Replies.On(ApiKey.JoinGroup, FakeReply.Drop);
        kafka.Time.Advance(TimeSpan.FromSeconds(46));
        Assert.Equal(GroupState.Empty, (await kafka.GroupSettledAsync("readers", 0))!.State);
        await gone.CloseAsync(TimeSpan.Zero);
    }

    [Fact]
    public async Task Group_that_does_not_settle_is_told_of_with_what_is_there()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        Assert.Null(await kafka.GroupSettledAsync("nobody", 0));
        var late = await Assert.ThrowsAsync<TimeoutException>(() => kafka.GroupSettledAsync("nobody", 2, TimeSpan.FromMilliseconds(200)));
        Assert.Contains("group nobody has settled with 2 members", late.Message);
        Assert.Contains("no such group", late.Message);
    }

    [Fact]
    public async Task Consumed_is_said_when_the_group_has_committed()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var producer = kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "first"));
        Assert.Null(await kafka.GroupSettledAsync("readers", 0));
        var late = await Assert.ThrowsAsync<TimeoutException>(() => kafka.ConsumedAsync("readers", "orders", TimeSpan.FromMilliseconds(200)));
        Assert.Contains("nothing committed", late.Message);

        var mistaken = await Assert.ThrowsAsync<TimeoutException>(() => kafka.ConsumedAsync("readers", "order", TimeSpan.FromMilliseconds(200)));
        Assert.Contains("group readers has committed all of topic order. Last seen: no such topic.", mistaken.Message);

        var consumed = kafka.ConsumedAsync("readers", Orders, 1);
        await using var consumer = kafka.CreateConsumer<string, string>("readers");
        consumer.Subscribe(["orders"]);
        Assert.Single(await consumer.PollAsync(Bound));
        Assert.False(consumed.IsCompleted);
        await consumer.CommitAsync();
        Assert.Equal(1, (await consumed)[Orders]);
    }

    [Fact]
    public async Task Paused_broker_answers_when_it_goes_on_and_in_order()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<int, int>(new() { LingerMs = 0, BatchSize = 0 });
        await producer.SendAsync(new("orders", 0, 0));
        kafka.Pause();
        var sends = Enumerable.Range(1, 20).Select(i => producer.SendAsync(new("orders", i, i))).ToArray();
        await Assert.ThrowsAsync<TimeoutException>(() => Task.WhenAny(sends).WaitAsync(TimeSpan.FromMilliseconds(100)));

        kafka.Resume();
        var written = await Task.WhenAll(sends).WaitAsync(Bound);
        Assert.Equal(Enumerable.Range(1, 20).Select(static i => (long)i), written.Select(static record => record.Offset));
    }

    [Fact]
    public async Task Paused_broker_can_be_stopped_and_killed()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var producer = kafka.CreateProducer<int, int>();
        await producer.SendAsync(new("orders", 0, 0));
        kafka.Pause();
        var sent = producer.SendAsync(new("orders", 1, 1));
        await kafka.RestartAsync().WaitAsync(Bound);
        Assert.Equal(1, (await sent.WaitAsync(Bound)).Offset);

        kafka.Pause();
        sent = producer.SendAsync(new("orders", 2, 2));
        await kafka.KillAsync().WaitAsync(Bound);
        await kafka.StartAgainAsync();
        Assert.Equal(2, (await sent.WaitAsync(Bound)).Offset);
    }

    [Fact]
    public async Task Cut_connections_are_those_that_are_meant()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var one = kafka.CreateProducer<int, int>(new() { ClientId = "one" });
        await using var other = kafka.CreateProducer<int, int>(new() { ClientId = "other" });
        await one.SendAsync(new("orders", 0, 0));
        await other.SendAsync(new("orders", 0, 0));

        Assert.Equal(0, kafka.Disconnect("nobody"));
        Assert.InRange(kafka.Disconnect("one"), 1, 2);
        Assert.Equal(2, (await one.SendAsync(new("orders", 0, 0))).Offset);
        Assert.InRange(kafka.Disconnect(), 2, 6);
        Assert.Equal(3, (await other.SendAsync(new("orders", 0, 0))).Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Full_disk_fails_appends_and_nothing_else(bool inMemoryDisk)
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = inMemoryDisk });
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<string, string>(new() { LingerMs = 0, Retries = 0, EnableIdempotence = false });
        await producer.SendAsync(new("orders", "key", "before"));
        kafka.Disk.Fill();
        var failure = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new("orders", "key", "lost")));
        Assert.Equal(ErrorCode.KafkaStorageError, failure.Code);

        await using var consumer = kafka.CreateConsumer<string, string>();
        consumer.Assign([Orders]);
        Assert.Equal("before", Assert.Single(await consumer.PollAsync(Bound)).Value);
        kafka.Disk.MakeRoom();
        Assert.Equal(1, (await producer.SendAsync(new("orders", "key", "after"))).Offset);
    }

    [Fact]
    public async Task Reply_is_taken_over_in_one_line()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<int, int>();

        kafka.Replies.Next(ApiKey.Produce, FakeReply.LoseAnswer);
        Assert.Equal(0, (await producer.SendAsync(new("orders", 0, 0))).Offset);
        kafka.Replies.Next(ApiKey.Produce, FakeReply.Drop);
        Assert.Equal(1, (await producer.SendAsync(new("orders", 1, 1))).Offset);
        kafka.Replies.Next<ProduceRequest>(_ => FakeReply.Change<ProduceResponse>(static answer => answer.Responses[0].PartitionResponses[0].ErrorCode = ErrorCode.TopicAuthorizationFailed));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new("orders", 2, 2)))).Code);

        var signal = new TaskCompletionSource();
        kafka.Replies.Next(ApiKey.ListOffsets, FakeReply.When(signal.Task));
        var end = EndOffsetAsync(kafka);
        await Assert.ThrowsAsync<TimeoutException>(() => end.WaitAsync(TimeSpan.FromMilliseconds(50)));
        signal.SetResult();
        Assert.Equal(3, await end);
    }

    [Fact]
    public async Task Response_that_a_test_has_kept_stays_as_it_was_sent()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<int, int>();
        var kept = new TaskCompletionSource<ProduceResponse>();
        kafka.Replies.Next(ApiKey.Produce, FakeReply.Change<ProduceResponse>(kept.SetResult));

        for (int key = 0; key < 3; key++)
        {
            await producer.SendAsync(new ProducerRecord<int, int>("orders", key, key));
        }

        var partition = Assert.Single(Assert.Single((await kept.Task).Responses).PartitionResponses);
        Assert.Equal((ErrorCode.None, 0), (partition.ErrorCode, partition.BaseOffset));
    }

    [Fact]
    public async Task Answer_that_never_comes_does_not_keep_the_broker_from_stopping()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        kafka.Replies.Next<ListOffsetsRequest>(_ =>
        {
            asked.SetResult();
            return FakeReply.Never;
        });
        var end = EndOffsetAsync(kafka);
        // Asked only after the restart, it would be the answer of the broker that runs then that never comes.
        await asked.Task.WaitAsync(Bound);
        await kafka.RestartAsync();
        Assert.Equal(0, await end.WaitAsync(Bound));
    }

    private static Task<long> EndOffsetAsync(KafkaCluster kafka) => OffsetAsync(kafka, OffsetSpec.Latest, default);

    private static async Task<long> OffsetAsync(KafkaCluster kafka, OffsetSpec spec, CancellationToken cancellation) =>
        (await kafka.Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [Orders] = spec }, cancellation: cancellation))[Orders].Value.Offset;

    private static async Task PollUntilAsync(IKafkaConsumer<string, string> consumer, Func<bool> condition)
    {
        using var bound = new CancellationTokenSource(Bound);
        while (!condition())
        {
            await consumer.PollAsync(TimeSpan.FromMilliseconds(50), bound.Token);
        }
    }
}
