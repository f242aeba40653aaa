using Barnabas.Client.Administration.Transactions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Integration.Tests.Producing;

/// <summary>Transactional producers, and consumers that read only what was committed.</summary>
public abstract class TransactionSuite(TargetCluster target) : ClusterSuite(target)
{
    [Fact]
    public async Task Only_what_was_committed_is_read()
    {
        string topic = await CreateTopicAsync("atomic", 3);
        await using var producer = await StartAsync("atomic");
        for (int round = 0; round < 6; round++)
        {
            await using var transaction = producer.BeginTransaction();
            var sent = Enumerable.Range(0, 30).Select(i => producer.SendAsync(new(topic, i % 3, null, null, $"{round}-{i}"), Token)).ToList();
            if (round % 2 == 0)
            {
                await transaction.CommitAsync(Token);
            }
            else
            {
                await producer.FlushAsync(Token);
            }

            await Task.WhenAll(sent);
        }

        Assert.Equal(
            from round in new[] { 0, 2, 4 } from i in Enumerable.Range(0, 30) select $"{round}-{i}",
            (await ReadCommittedAsync(topic, 3, 90)).OrderBy(static value => value[0]).ThenBy(static value => int.Parse(value[2..])));
    }

    [Fact]
    public async Task An_open_transaction_hides_what_follows_it_until_it_is_aborted()
    {
        string topic = await CreateTopicAsync("open");
        await using var consumer = Committed();
        consumer.Assign([new(topic, 0)]);
        await using (var producer = await StartAsync("open"))
        {
            producer.BeginTransaction();
            await producer.SendAsync(new(topic, null, "never"), Token);
            await ProduceAsync(topic, 0, ["after"]);
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromMilliseconds(300), Token));

            // The producer is closed with an open transaction, which aborts it.
        }

        Assert.Equal("after", Assert.Single(await ReadAsync(consumer, 1)).Value);
    }

    [Fact]
    public async Task Offsets_count_when_their_transaction_commits()
    {
        string from = await CreateTopicAsync("from");
        string to = await CreateTopicAsync("to");
        await ProduceAsync(from, 0, 10);
        await using var consumer = Consumer<string, string>(Member(NewName("copier"), GroupProtocol.Classic));
        consumer.Subscribe([from]);
        var read = await ReadAsync(consumer, 10);
        await using var producer = await StartAsync("copy");
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new(from, 0)] = new(10) };

        await using (var aborted = producer.BeginTransaction())
        {
            read.ForEach(record => producer.Send(new(to, null, record.Value)));
            await aborted.SendOffsetsAsync(offsets, consumer.GroupMetadata, Token);
        }

        Assert.Empty(await consumer.CommittedAsync([new(from, 0)], Token));
        await using (var committed = producer.BeginTransaction())
        {
            read.ForEach(record => producer.Send(new(to, null, record.Value)));
            await committed.SendOffsetsAsync(offsets, consumer.GroupMetadata, Token);
            await committed.CommitAsync(Token);
        }

        await EventuallyAsync(async () => Assert.Equal(10, (await consumer.CommittedAsync([new(from, 0)], Token))[new(from, 0)].Offset));
        Assert.Equal(read.Select(static record => record.Value), await ReadCommittedAsync(to, 1, 10));
    }

    [Fact]
    public async Task A_newer_producer_with_the_same_id_takes_over()
    {
        string topic = await CreateTopicAsync("takeover");
        string id = NewName("takeover");
        await using var old = await StartAsync(id, isFull: true);
        var left = old.BeginTransaction();
        await old.SendAsync(new(topic, null, "old"), Token);

        await using var next = await StartAsync(id, isFull: true);
        var failure = await Assert.ThrowsAnyAsync<KafkaException>(() => left.CommitAsync(Token));
        Assert.True(failure.IsFatal, failure.Message);
        await left.DisposeAsync();
        await using (var transaction = next.BeginTransaction())
        {
            next.Send(new(topic, null, "next"));
            await transaction.CommitAsync(Token);
        }

        Assert.Throws<TransactionException>(() => old.BeginTransaction());
        Assert.Equal(["next"], await ReadCommittedAsync(topic, 1, 1));
    }

    [Fact]
    public async Task A_transaction_with_a_record_that_fails_can_only_be_aborted()
    {
        string topic = await CreateTopicAsync("failing", 1, ("max.message.bytes", "2000"));
        await using var producer = await StartAsync("failing");
        await using (var transaction = producer.BeginTransaction())
        {
            producer.Send(new(topic, null, "small"));
            await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new(topic, null, new string('x', 5000)), Token));
            var failure = await Assert.ThrowsAsync<TransactionException>(() => transaction.CommitAsync(Token));
            Assert.Equal((ErrorCode.MessageTooLarge, false), (failure.Code, failure.IsFatal));
            await Assert.ThrowsAsync<TransactionException>(() => producer.SendAsync(new(topic, null, "late"), Token));
        }

        await using (var transaction = producer.BeginTransaction())
        {
            producer.Send(new(topic, null, "again"));
            await transaction.CommitAsync(Token);
        }

        Assert.Equal(["again"], await ReadCommittedAsync(topic, 1, 1));
    }

    [Fact]
    public async Task An_invalid_record_in_a_backlog_fails_no_record_of_another_batch()
    {
        const int Count = 300;
        const int Keyless = 250;
        string topic = await CreateTopicAsync("keyed", 1, ("cleanup.policy", "compact"));
        string[] values = [.. Enumerable.Range(0, Count).Select(static i => $"{i}".PadRight(20_000))];
        await using var producer = Producer<string?, string>(new());
        await producer.PartitionsForAsync(topic, Token);

        Task[] sends = [.. values.Select((value, i) => producer.SendAsync(new(topic, i == Keyless ? null : $"{i}", value), Token))];
        await Assert.ThrowsAnyAsync<KafkaException>(() => Task.WhenAll(sends));

        Assert.Equal([Keyless], Enumerable.Range(0, Count).Where(i => sends[i].IsFaulted));
        Assert.Equal(values.Where(static (_, i) => i != Keyless), await ReadCommittedAsync(topic, 1, Count - 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backlog_passes_a_topic_that_refuses_grown_batches(bool isTransactional)
    {
        const int Count = 5000;
        string topic = await CreateTopicAsync("narrow", 1, ("max.message.bytes", "20000"));
        string[] values = [.. Enumerable.Range(0, Count).Select(static i => $"{i}".PadRight(300))];
        await using var producer = Producer<string?, string>(new() { TransactionalId = isTransactional ? topic : null });
        if (isTransactional)
        {
            await producer.InitTransactionsAsync(Token);
            producer.BeginTransaction();
        }

        await producer.PartitionsForAsync(topic, Token);
        await Task.WhenAll(values.Select(value => producer.SendAsync(new(topic, null, value), Token)));
        await (isTransactional ? producer.CommitTransactionAsync(Token) : Task.CompletedTask);

        Assert.Equal(values, await ReadCommittedAsync(topic, 1, Count));
    }

    [Fact]
    public async Task A_send_that_nobody_awaits_cannot_be_missing_from_a_commit()
    {
        string topic = await CreateTopicAsync("unawaited");
        await using var producer = await StartAsync("unawaited");
        await using var transaction = producer.BeginTransaction();
        producer.Send(new(topic, null, "small"));
        Task tooLarge = producer.SendAsync(new(topic, null, new string('x', 2_000_000)), Token);

        var failure = await Assert.ThrowsAsync<TransactionException>(() => transaction.CommitAsync(Token));

        Assert.Equal((ErrorCode.MessageTooLarge, false), (failure.Code, failure.IsFatal));
        await Assert.ThrowsAsync<KafkaException>(() => tooLarge);
    }

    [Fact]
    public async Task Calls_in_the_wrong_order_say_what_is_missing()
    {
        await using var plain = Producer<string?, string>();
        Assert.Contains("transactional.id", Assert.Throws<InvalidOperationException>(() => plain.BeginTransaction()).Message);
        await using var producer = Producer<string?, string>(new() { TransactionalId = NewName("order") });
        Assert.Contains("InitTransactionsAsync", Assert.Throws<InvalidOperationException>(() => producer.BeginTransaction()).Message);
        await producer.InitTransactionsAsync(Token);
        await Assert.ThrowsAsync<InvalidOperationException>(() => producer.SendAsync(new("t", null, "outside"), Token));
        await using (var empty = producer.BeginTransaction())
        {
            Assert.Throws<InvalidOperationException>(() => producer.BeginTransaction());
            await empty.CommitAsync(Token);
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() => producer.CommitTransactionAsync(Token));
    }

    [Fact]
    public async Task An_administrator_sees_an_open_transaction_and_fences_its_producer()
    {
        string topic = await CreateTopicAsync("watched"), id = NewName("watched");
        await using var producer = await StartAsync(id, isFull: true);
        _ = producer.BeginTransaction();
        await producer.SendAsync(new(topic, null, "open"), Token);

        var described = await Admin.DescribeTransactionsAsync([id, "nobody"], null, Token);
        var open = described[id].Value;
        Assert.Equal(ErrorCode.TransactionalIdNotFound, described["nobody"].Error?.Code);
        Assert.Equal((TransactionState.Ongoing, TimeSpan.FromMinutes(1), new TopicPartition(topic, 0)), (open.State, open.Timeout, Assert.Single(open.Partitions)));
        var ongoing = new ListTransactionsOptions { ProducerIds = [open.ProducerId], States = [TransactionState.Ongoing] };
        Assert.Equal(new(id, open.CoordinatorId, open.ProducerId, TransactionState.Ongoing), Assert.Single(await Admin.ListTransactionsAsync(ongoing, Token)));
        Assert.Empty(await Admin.ListTransactionsAsync(ongoing with { OlderThan = TimeSpan.FromHours(1) }, Token));

        var fence = (await Admin.FenceProducersAsync([id], null, Token))[id].Value;

        Assert.True(fence.ProducerId == open.ProducerId && fence.ProducerEpoch > open.ProducerEpoch, $"{fence} after {open}");
        Assert.Empty(await Admin.ListTransactionsAsync(ongoing, Token));
        Assert.True((await Assert.ThrowsAsync<TransactionException>(() => producer.CommitTransactionAsync(Token))).IsFatal);
    }

    [Fact]
    public async Task An_administrator_aborts_a_transaction_in_one_partition()
    {
        var partition = new TopicPartition(await CreateTopicAsync("stuck"), 0);
        await using var producer = await StartAsync("stuck");
        _ = producer.BeginTransaction();
        await producer.SendAsync(new(partition.Topic, null, "stuck"), Token);
        await ProduceAsync(partition.Topic, 0, ["behind"]);
        var stuck = (await Admin.DescribeProducersAsync([partition], null, Token))[partition].Value.Single(static one => one.TransactionStartOffset == 0);

        await Admin.AbortTransactionAsync(new(partition, stuck.ProducerId, stuck.ProducerEpoch, stuck.CoordinatorEpoch ?? 0), null, Token);

        Assert.Equal(["behind"], await ReadCommittedAsync(partition.Topic, 1, 1));
    }

    private async Task<KafkaProducer<string?, string>> StartAsync(string name, bool isFull = false)
    {
        var producer = Producer<string?, string>(new() { TransactionalId = isFull ? name : NewName(name) });
        await producer.InitTransactionsAsync(Token);
        return producer;
    }

    private KafkaConsumer<string?, string> Committed() =>
        Consumer<string?, string>(new() { AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false, IsolationLevel = IsolationLevel.ReadCommitted });

    /// <summary>All committed values, which must be so many.</summary>
    private async Task<List<string>> ReadCommittedAsync(string topic, int partitions, int count)
    {
        await using var consumer = Committed();
        consumer.Assign([.. Enumerable.Range(0, partitions).Select(index => new TopicPartition(topic, index))]);
        var read = await ReadAsync(consumer, count);
        read.AddRange(await consumer.PollAsync(TimeSpan.FromMilliseconds(100), Token));
        Assert.Equal(count, read.Count);
        return read.ConvertAll(static record => record.Value);
    }
}
