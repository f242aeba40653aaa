using System.Collections.Concurrent;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;
using Barnabas.Client.Records;
using Barnabas.Client.Sharing;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Integration.Tests.Sharing;

/// <summary>The share consumer against a real broker.</summary>
public abstract class ShareConsumerSuite(TargetCluster target) : ClusterSuite(target)
{
    private const string LockDuration = "share.record.lock.duration.ms";

    [Theory]
    [InlineData(ShareAcquireMode.BatchOptimized)]
    [InlineData(ShareAcquireMode.RecordLimit)]
    public async Task Members_share_the_partitions_and_each_record_is_delivered_once(ShareAcquireMode mode)
    {
        var (topic, group) = await CreateQueueAsync(partitions: 2);
        await ProduceAsync(topic, 0, 150);
        await ProduceAsync(topic, 1, 150);
        ConcurrentBag<(int Partition, long Offset, int Count)> seen = [];
        using var bound = new CancellationTokenSource(Bound);
        async Task WorkAsync()
        {
            await using var member = Member(topic, group, new() { ShareAcquireMode = mode, MaxPollRecords = 7, FetchMaxWaitMs = 50 });
            while (seen.Count < 300 && !bound.IsCancellationRequested)
            {
                foreach (var delivery in await member.PollAsync(TimeSpan.FromMilliseconds(50), Token))
                {
                    Assert.Equal($"value-{delivery.Record.Offset}", delivery.Value);
                    seen.Add((delivery.Record.Partition, delivery.Record.Offset, delivery.DeliveryCount));
                    delivery.Accept();
                }
            }

            await member.CommitAsync(Token);
        }

        await Task.WhenAll(WorkAsync(), WorkAsync(), WorkAsync());

        Assert.Equal(from partition in Enumerable.Range(0, 2) from offset in Enumerable.Range(0, 150) select (partition, (long)offset, 1), seen.Order());

        // Apache Kafka reads the start offset and the number of finished records without a common lock when it stores them. After concurrent
        // acknowledgements, its lag can therefore stay too high until the next write. One more record in each partition causes that write.
        await ProduceAsync(topic, 0, 1);
        await ProduceAsync(topic, 1, 1);
        await using var last = Member(topic, group);
        var rest = await ReadAsync(last, 2);
        await Task.WhenAll(rest.Select(static delivery => delivery.AcceptAsync(Token)));

        Assert.Equal([(0, 150L), (1, 150L)], rest.Select(static delivery => (delivery.Record.Partition, delivery.Record.Offset)).Order());
        await DrainedAsync(topic, group, partitions: 2);
    }

    [Fact]
    public async Task A_record_arrives_whole_from_a_compressed_batch()
    {
        var (topic, group) = await CreateQueueAsync();
        await using (var producer = Producer<string?, string?>(new() { CompressionType = CompressionCodec.Gzip }))
        {
            await producer.SendAsync(new(topic, 0, 1234, "key", null, new Headers().Set("name", "text")), Token);
        }

        await using var member = Member(topic, group);
        ConsumerRecord<string?, string?> record = Assert.Single(await ReadAsync(member, 1)).Record;

        Assert.Equal((topic, 0, 0L, 1234L, "key", null), (record.Topic, record.Partition, record.Offset, record.Timestamp, record.Key, record.Value));
        Assert.Equal(("text", 1), (record.Headers.GetText("name"), record.DeliveryCount));
    }

    [Fact]
    public async Task Only_a_released_record_comes_back_until_its_deliveries_are_used_up()
    {
        var (topic, group) = await CreateQueueAsync(settings: ("share.delivery.count.limit", "3"));
        await ProduceAsync(topic, 0, 3);
        await using var member = Member(topic, group);
        var first = await ReadAsync(member, 3);
        await Task.WhenAll(first[2].RejectAsync(Token), first[1].ReleaseAsync(Token), first[0].AcceptAsync(Token));

        for (int count = 2; count <= 3; count++)
        {
            var again = Assert.Single(await ReadAsync(member, 1));
            Assert.Equal((1L, count), (again.Record.Offset, again.DeliveryCount));
            again.Release();
        }

        await DrainedAsync(topic, group);
    }

    [Fact]
    public async Task Closing_sends_the_settlements_releases_the_rest_and_leaves_the_group()
    {
        var (topic, group) = await CreateQueueAsync(settings: (LockDuration, "60000"));
        await ProduceAsync(topic, 0, 3);
        await using var leaving = Member(topic, group);
        var deliveries = await ReadAsync(leaving, 3);
        deliveries[1].Accept();
        await leaving.CloseAsync(Token);

        Assert.Equal([true, false, true], deliveries.Select(static delivery => delivery.LockLost.IsCancellationRequested));
        Assert.Empty((await Admin.DescribeShareGroupsAsync([group], cancellation: Token))[group].EnsureSuccess().Members);
        await using var next = Member(topic, group);
        Assert.Equal([(0L, 2), (2L, 2)], (await ReadAsync(next, 2)).Select(static delivery => (delivery.Record.Offset, delivery.DeliveryCount)).Order());
    }

    [Fact]
    public async Task The_record_limit_splits_a_batch_between_members()
    {
        var (topic, group) = await CreateQueueAsync();
        await ProduceAsync(topic, 0, 10);
        ShareConsumerOptions limited = new() { ShareAcquireMode = ShareAcquireMode.RecordLimit, MaxPollRecords = 1 };
        await using var one = Member(topic, group, limited);
        await using var other = Member(topic, group, limited);

        Assert.Equal(0, Assert.Single(await ReadAsync(one, 1)).Record.Offset);
        Assert.Equal(1, Assert.Single(await ReadAsync(other, 1)).Record.Offset);
    }

    [Fact]
    public async Task Transaction_markers_do_not_hold_up_the_queue_and_aborted_records_can_be_left_out()
    {
        var (topic, group) = await CreateQueueAsync(settings: [("share.isolation.level", "read_committed"), (LockDuration, "60000")]);
        await using (var producer = Producer<string?, string?>(new() { TransactionalId = NewName("writer") }))
        {
            await producer.InitTransactionsAsync(Token);
            foreach (string value in (string[])["first", "aborted", "last"])
            {
                producer.BeginTransaction();
                await producer.SendAsync(new(topic, null, value), Token);
                await (value == "aborted" ? producer.AbortTransactionAsync(Token) : producer.CommitTransactionAsync(Token));
            }
        }

        await using var member = Member(topic, group);
        var deliveries = await ReadAsync(member, 2);
        deliveries.ForEach(static delivery => delivery.Accept());
        // The last marker may have been written after the fetch.
        Task reading = member.PollAsync(Bound, Token);

        Assert.Equal(["first", "last"], deliveries.Select(static delivery => delivery.Value));
        await DrainedAsync(topic, group);
        await member.CloseAsync(Token);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading);
    }

    [Fact]
    public async Task An_expired_lock_cancels_its_token_and_the_record_comes_back()
    {
        var (topic, group) = await CreateQueueAsync(settings: (LockDuration, "1000"));
        await ProduceAsync(topic, 0, 1);
        await using var member = Member(topic, group);
        var first = Assert.Single(await ReadAsync(member, 1));

        var second = Assert.Single(await ReadAsync(member, 1));

        Assert.True(first.LockLost.IsCancellationRequested);
        Assert.Equal(ErrorCode.InvalidRecordState, (await Assert.ThrowsAsync<KafkaException>(() => first.AcceptAsync(Token))).Code);
        Assert.InRange(second.DeliveryCount, 2, 5);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lock_is_renewed_if_the_group_allows_it_and_stays_valid_if_not(bool isAllowed)
    {
        var (topic, group) = await CreateQueueAsync(settings: ("share.renew.acknowledge.enable", isAllowed ? "true" : "false"));
        await ProduceAsync(topic, 0, 2);
        await using var member = Member(topic, group);
        var deliveries = await ReadAsync(member, 2);

        Task accepted = deliveries[0].AcceptAsync(Token);
        var refusal = (KafkaException?)await Xunit.Record.ExceptionAsync(() => deliveries[1].RenewAsync(Token));

        Assert.Equal(isAllowed ? null : ErrorCode.InvalidRecordState, refusal?.Code);
        await Task.WhenAll(accepted, deliveries[1].AcceptAsync(Token));
        await DrainedAsync(topic, group);
    }

    [Fact]
    public async Task A_new_subscription_replaces_the_old_one()
    {
        var (topic, group) = await CreateQueueAsync();
        string other = await CreateTopicAsync("other");
        await ProduceAsync(topic, 0, 1);
        await ProduceAsync(other, 0, 1);
        await using var member = Member(topic, group);
        var earlier = Assert.Single(await ReadAsync(member, 1));

        member.Subscribe([other]);

        Assert.Equal(other, Assert.Single(await ReadAsync(member, 1)).Record.Topic);
        await earlier.AcceptAsync(Token);
        await DrainedAsync(topic, group);
    }

    [Fact]
    public async Task The_id_of_a_consumer_group_is_refused()
    {
        var (topic, group) = await CreateQueueAsync();
        (await Admin.AlterConsumerGroupOffsetsAsync(group, new Dictionary<TopicPartition, OffsetAndMetadata> { [new(topic, 0)] = new(0) }, cancellation: Token))
            .EnsureSuccess();
        await using var member = Member(topic, group);

        var refusal = await Assert.ThrowsAsync<KafkaException>(() => member.PollAsync(Bound, Token));

        Assert.Equal(ErrorCode.GroupIdNotFound, refusal.Code);
        Assert.StartsWith($"Group {group} is not a share group.", refusal.Message);
    }

    private static async Task<List<Delivery<string?, string?>>> ReadAsync(KafkaShareConsumer<string?, string?> member, int count)
    {
        using var bound = new CancellationTokenSource(Bound);
        return await member.ReadAllAsync(bound.Token).Take(count).ToListAsync(bound.Token);
    }

    private KafkaShareConsumer<string?, string?> Member(string topic, string group, ShareConsumerOptions? options = null)
    {
        var member = ShareConsumer<string?, string?>((options ?? new() { FetchMaxWaitMs = 100 }) with { GroupId = group });
        member.Subscribe([topic]);
        return member;
    }

    private async Task<(string Topic, string Group)> CreateQueueAsync(int partitions = 1, params (string Key, string Value)[] settings)
    {
        string group = NewName("workers");
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> alterations = new()
        {
            [ConfigResource.Group(group)] =
                [ConfigAlteration.Set("share.auto.offset.reset", "earliest"), .. settings.Select(static pair => ConfigAlteration.Set(pair.Key, pair.Value))],
        };
        (await Admin.IncrementalAlterConfigsAsync(alterations, cancellation: Token)).EnsureSuccess();
        // A broker that knows the topic also knows the earlier settings.
        return (await CreateTopicAsync("jobs", partitions), group);
    }

    private Task DrainedAsync(string topic, string group, int partitions = 1) => EventuallyAsync(async () =>
    {
        TopicPartition[] all = [.. Enumerable.Range(0, partitions).Select(partition => new TopicPartition(topic, partition))];
        var offsets = (await Admin.ListShareGroupOffsetsAsync(group, all, cancellation: Token)).EnsureSuccess();
        Assert.All(all, partition => Assert.Equal(0, offsets[partition]?.Lag));
    });
}
