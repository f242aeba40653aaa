using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Integration.Tests.Consuming;

/// <summary>The consumer where no other member has a say: positions, lookups, commits.</summary>
public abstract class ConsumerSuite(TargetCluster target) : ClusterSuite(target)
{
    private static readonly TimeSpan Blink = TimeSpan.FromMilliseconds(100);

    private static ConsumerOptions Alone => new() { AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false };

    [Fact]
    public async Task Assigned_partitions_are_read_in_order_to_their_ends()
    {
        string topic = await CreateTopicAsync("plain", 2);
        await ProduceAsync(topic, 0, 900);
        await ProduceAsync(topic, 1, 300);
        await using var consumer = Consumer<string?, string?>(Alone with { MaxPollRecords = 70, MaxPartitionFetchBytes = 2000 });
        consumer.Assign([new(topic, 0), new(topic, 1)]);

        var read = await ReadAsync(consumer, 1200);
        Assert.Equal(1200, read.Count);
        Assert.Equal(Enumerable.Range(0, 900).Select(static i => ((long)i, $"value-{i}")), read.Where(static record => record.Partition == 0).Select(static record => (record.Offset, record.Value!)));
        Assert.Equal(Enumerable.Range(0, 300).Select(static i => ((long)i, $"value-{i}")), read.Where(static record => record.Partition == 1).Select(static record => (record.Offset, record.Value!)));
        Assert.Equal(900, await consumer.PositionAsync(new(topic, 0), Token));
        Assert.Equal(0, consumer.CurrentLag(new(topic, 0)));
        Assert.Empty(await consumer.PollAsync(Blink, Token));
    }

    [Fact]
    public async Task One_poll_gives_at_most_max_poll_records()
    {
        string topic = await CreateTopicAsync("bounded");
        await ProduceAsync(topic, 0, 25);
        await using var consumer = Consumer<string?, string?>(Alone with { MaxPollRecords = 10 });
        consumer.Assign([new(topic, 0)]);
        List<int> counts = [];
        while (counts.Sum() < 25)
        {
            counts.Add((await consumer.PollAsync(Bound, Token)).Count);
        }

        Assert.All(counts, static count => Assert.InRange(count, 1, 10));
    }

    [Fact]
    public async Task Record_larger_than_a_fetch_may_be_is_read_all_the_same()
    {
        string topic = await CreateTopicAsync("large");
        string large = new('x', 50_000);
        await ProduceAsync(topic, 0, [large, "small"]);
        await using var consumer = Consumer<string?, string?>(Alone with { MaxPartitionFetchBytes = 1000, FetchMaxBytes = 1000 });
        consumer.Assign([new(topic, 0)]);
        Assert.Equal([large, "small"], (await ReadAsync(consumer, 2)).Select(static record => record.Value));
    }

    [Fact]
    public async Task Seek_pause_and_resume_do_what_they_say()
    {
        string topic = await CreateTopicAsync("sought", 2);
        await ProduceAsync(topic, 0, 100);
        await ProduceAsync(topic, 1, 3);
        TopicPartition one = new(topic, 0), other = new(topic, 1);
        await using var consumer = Consumer<string?, string?>(Alone with { AutoOffsetReset = AutoOffsetReset.Latest, MaxPollRecords = 1 });
        consumer.Assign([one]);
        Assert.Equal(100, await consumer.PositionAsync(one, Token));

        consumer.Seek(one, 40);
        Assert.Equal(40, await consumer.PositionAsync(one, Token));
        Assert.Equal("value-40", (await ReadAsync(consumer, 1))[0].Value);
        Assert.Equal(41, await consumer.PositionAsync(one, Token));
        consumer.SeekToBeginning([]);
        Assert.Equal(0, (await ReadAsync(consumer, 1))[0].Offset);
        consumer.SeekToEnd([one]);
        Assert.Equal(100, await consumer.PositionAsync(one, Token));

        consumer.Assign([one, other]);
        Assert.Equal(100, await consumer.PositionAsync(one, Token));
        consumer.Seek(one, 98);
        consumer.SeekToBeginning([other]);
        consumer.Pause([one]);
        Assert.Equal([one], consumer.Paused);
        Assert.All(await ReadAsync(consumer, 3), record => Assert.Equal(other, record.TopicPartition));
        Assert.Empty(await consumer.PollAsync(Blink, Token));
        consumer.Resume([one]);
        Assert.Empty(consumer.Paused);
        Assert.Equal([98, 99], (await ReadAsync(consumer, 2)).Select(static record => record.Offset));
    }

    [Fact]
    public async Task Offsets_are_looked_up_by_time_and_at_both_ends()
    {
        string topic = await CreateTopicAsync("times", 2);
        await ProduceAsync(topic, 0, 100);
        TopicPartition full = new(topic, 0), empty = new(topic, 1);
        (await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [full] = 10 }, cancellation: Token)).EnsureSuccess();
        await using var consumer = Consumer<string?, string?>();

        var found = await consumer.OffsetsForTimesAsync(new Dictionary<TopicPartition, long> { [full] = 1050, [empty] = 1050 }, Token);
        Assert.Equal((50L, 1050L), (found[full]!.Offset, found[full]!.Timestamp));
        Assert.Null(found[empty]);
        Assert.Null((await consumer.OffsetsForTimesAsync(new Dictionary<TopicPartition, long> { [full] = 1100 }, Token))[full]);
        Assert.Equal(10, (await consumer.OffsetsForTimesAsync(new Dictionary<TopicPartition, long> { [full] = 0 }, Token))[full]!.Offset);
        Assert.Equal([10L, 0L], (await consumer.BeginningOffsetsAsync([full, empty], Token)).OrderBy(static pair => pair.Key.Partition).Select(static pair => pair.Value));
        Assert.Equal([100L, 0L], (await consumer.EndOffsetsAsync([full, empty], Token)).OrderBy(static pair => pair.Key.Partition).Select(static pair => pair.Value));
        Assert.Equal(2, (await consumer.PartitionsForAsync(topic, Token)).Partitions.Length);
    }

    [Fact]
    public async Task Position_out_of_range_is_set_anew_as_the_options_say()
    {
        string topic = await CreateTopicAsync("gone");
        TopicPartition partition = new(topic, 0);
        await ProduceAsync(topic, 0, 20);
        (await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = 15 }, cancellation: Token)).EnsureSuccess();
        await using (var earliest = Consumer<string?, string?>(Alone))
        {
            earliest.Assign([partition]);
            earliest.Seek(partition, 3);
            Assert.Equal(15, (await ReadAsync(earliest, 1))[0].Offset);
            earliest.Seek(partition, 1000);
            Assert.Equal(15, (await ReadAsync(earliest, 1))[0].Offset);
        }

        await using var none = Consumer<string?, string?>(Alone with { AutoOffsetReset = AutoOffsetReset.None });
        none.Assign([partition]);
        none.Seek(partition, 3);
        var error = await Assert.ThrowsAsync<NoOffsetException>(async () => await ReadAsync(none, 1));
        Assert.Equal(3, error.Partitions[partition]);
        none.Seek(partition, 19);
        Assert.Equal(19, (await ReadAsync(none, 1))[0].Offset);
    }

    [Fact]
    public async Task Nothing_committed_and_no_reset_is_an_error_that_names_the_partition()
    {
        string topic = await CreateTopicAsync("nowhere");
        await using var consumer = Consumer<string?, string?>(Alone with { GroupId = NewName("group"), AutoOffsetReset = AutoOffsetReset.None });
        consumer.Assign([new(topic, 0)]);
        var error = await Assert.ThrowsAsync<NoOffsetException>(async () => await consumer.PollAsync(Bound, Token));
        Assert.Equal([new TopicPartition(topic, 0)], error.Partitions.Keys);
    }

    [Fact]
    public async Task Reset_by_duration_begins_that_far_back()
    {
        string topic = await CreateTopicAsync("duration");
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await using (var producer = Producer<string?, string?>())
        {
            foreach (int minutes in new[] { 120, 90, 30, 0 })
            {
                await producer.SendAsync(new(topic, 0, now - (minutes * 60_000L), null, $"{minutes} minutes ago"), Token);
            }
        }

        await using var consumer = Consumer<string?, string?>(Alone with { AutoOffsetReset = AutoOffsetReset.ByDuration(TimeSpan.FromHours(1)) });
        consumer.Assign([new(topic, 0)]);
        Assert.Equal(["30 minutes ago", "0 minutes ago"], (await ReadAsync(consumer, 2)).Select(static record => record.Value));
    }

    [Fact]
    public async Task Commits_are_what_the_next_consumer_finds()
    {
        string topic = await CreateTopicAsync("committed", 2);
        string group = NewName("group");
        TopicPartition partition = new(topic, 0), untouched = new(topic, 1);
        await ProduceAsync(topic, 0, 20);
        await using (var first = Consumer<string?, string?>(Alone with { GroupId = group }))
        {
            first.Assign([partition]);
            await ReadAsync(first, 20);
            await first.CommitAsync(Token);
            Assert.Equal(20, (await first.CommittedAsync([partition], Token))[partition].Offset);
            var told = new TaskCompletionSource<(long Offset, KafkaException? Error)>();
            first.CommitInBackground(new Dictionary<TopicPartition, OffsetAndMetadata> { [partition] = new(7, "here") }, (offsets, error) => told.TrySetResult((offsets[partition].Offset, error)));
            while (!told.Task.IsCompleted)
            {
                await first.PollAsync(TimeSpan.FromMilliseconds(10), Token);
            }

            Assert.Equal((7, null), await told.Task);
        }

        await using var second = Consumer<string?, string?>(Alone with { GroupId = group });
        second.Assign([partition, untouched]);
        var committed = await second.CommittedAsync([partition, untouched], Token);
        Assert.Equal(new OffsetAndMetadata(7, "here"), Assert.Single(committed).Value with { LeaderEpoch = null });
        Assert.Equal(7, (await ReadAsync(second, 1))[0].Offset);
    }

    [Fact]
    public async Task Automatic_commit_happens_at_the_latest_when_the_consumer_closes()
    {
        string topic = await CreateTopicAsync("automatic");
        string group = NewName("group");
        await ProduceAsync(topic, 0, 5);
        await using (var consumer = Consumer<string?, string?>(Alone with { GroupId = group, EnableAutoCommit = true }))
        {
            consumer.Subscribe([topic]);
            await ReadAsync(consumer, 5);
            await consumer.CloseAsync(Bound);
        }

        Assert.Equal(5, (await Admin.ListConsumerGroupOffsetsAsync(group, cancellation: Token))[new(topic, 0)].Value!.Offset);
    }

    [Fact]
    public async Task Record_that_cannot_be_read_is_named_and_can_be_passed_over()
    {
        string topic = await CreateTopicAsync("numbers");
        await ProduceAsync(topic, 0, ["yes!", "no", "yes!"]);
        await using var consumer = Consumer<string?, int>(Alone with { ValueDeserializer = Deserializers.Int32 });
        consumer.Assign([new(topic, 0)]);
        Assert.Equal(0, (await ReadAsync(consumer, 1))[0].Offset);
        var error = await Assert.ThrowsAsync<RecordDeserializationException>(async () => await ReadAsync(consumer, 1));
        Assert.Equal((new TopicPartition(topic, 0), 1L), (error.TopicPartition, error.Offset));
        consumer.Seek(error.TopicPartition, error.Offset + 1);
        Assert.Equal(2, (await ReadAsync(consumer, 1))[0].Offset);
    }

    [Fact]
    public async Task Wakeup_and_cancellation_end_a_poll_that_waits()
    {
        string topic = await CreateTopicAsync("quiet");
        await using var consumer = Consumer<string?, string?>(Alone with { AutoOffsetReset = AutoOffsetReset.Latest });
        consumer.Assign([new(topic, 0)]);
        await consumer.PositionAsync(new(topic, 0), Token);
        var poll = consumer.PollAsync(TimeSpan.FromHours(1), Token).AsTask();
        consumer.Wakeup();
        await Assert.ThrowsAsync<WakeupException>(() => poll.WaitAsync(Bound));

        using var cancelled = new CancellationTokenSource();
        poll = consumer.PollAsync(TimeSpan.FromHours(1), cancelled.Token).AsTask();
        await cancelled.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => poll.WaitAsync(Bound));
        await ProduceAsync(topic, 0, 1);
        Assert.Single(await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Stream_of_all_records_goes_on_until_it_is_cancelled()
    {
        string topic = await CreateTopicAsync("stream");
        await ProduceAsync(topic, 0, 3);
        await using var consumer = Consumer<string?, string?>();
        consumer.Assign([new(topic, 0)]);
        using var end = new CancellationTokenSource(Bound);
        List<string?> values = [];
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            await foreach (var record in consumer.ReadAllAsync(end.Token))
            {
                values.Add(record.Value);
                if (values.Count == 3)
                {
                    await ProduceAsync(topic, 0, ["more"]);
                }
                else if (values.Count == 4)
                {
                    await end.CancelAsync();
                }
            }
        });
        Assert.Equal(["value-0", "value-1", "value-2", "more"], values);
    }

    [Fact]
    public async Task Isolation_makes_no_difference_where_nothing_is_transactional()
    {
        string topic = await CreateTopicAsync("isolated");
        await ProduceAsync(topic, 0, 4);
        await using var consumer = Consumer<string?, string?>(Alone with { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign([new(topic, 0)]);
        Assert.Equal(4, (await ReadAsync(consumer, 4)).Count);
        Assert.Equal(4, (await consumer.EndOffsetsAsync([new(topic, 0)], Token))[new(topic, 0)]);
    }

    [Fact]
    public async Task Topic_that_is_not_there_gives_nothing_and_the_consumer_closes()
    {
        await using var consumer = Consumer<string?, string?>(Alone with { AllowAutoCreateTopics = false });
        string topic = NewName("not-there");
        consumer.Assign([new(topic, 0)]);
        Assert.Empty(await consumer.PollAsync(Blink, Token));
        await consumer.CloseAsync(Bound).WaitAsync(Bound);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await consumer.PollAsync(TimeSpan.Zero, Token));
        await EventuallyAsync(async () =>
        {
            var listed = await Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [new(topic, 0)] = OffsetSpec.Latest }, new() { Timeout = Blink }, Token);
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, (listed[new(topic, 0)].Error!.InnerException as KafkaException)?.Code);
        });
    }
}
