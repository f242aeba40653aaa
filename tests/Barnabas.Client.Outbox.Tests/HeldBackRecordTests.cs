using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Saved = Barnabas.Client.Records.ProducerRecord<string?, string?>;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>A record that cannot be sent costs the others little, and keeps its place among those of its key.</summary>
public sealed class HeldBackRecordTests : OutboxFixture
{
    private readonly SqliteFile _file = new();

    [Fact]
    public async Task Refused_record_behind_a_backlog_is_marked_and_counted_and_the_backlog_is_one_transaction()
    {
        using var counted = new MeterReadings(static instrument => instrument.Meter.Name == "Barnabas.Client.Outbox");
        await Kafka.CreateTopicAsync("customers", 1, ("cleanup.policy", "compact"));
        string[] values = [.. Numbers(0, 200).Select(static number => number.PadRight(2000))];
        await SaveAsync(values);
        await SaveRecordsAsync(new Saved("customers", null, "no key"));

        await using Instance instance = await StartAsync(Steady);
        await Poll.UntilAsync("the refusal is counted", Bound, () => counted.All.Any(
            static one => one is { Value: 1, Labels: ["ShopDb", "customers", "InvalidRecord"] }));

        await RowsLeftAsync(1);
        var records = await ReadAsync();
        Assert.Equal(values, records.Select(static record => record.Value));
        Assert.Equal(199, records[^1].Offset - records[0].Offset);
        Assert.Contains(counted.All, static one => one.Instrument == "barnabas.outbox.delay");
    }

    [Fact]
    public async Task Refused_records_within_a_partition_cost_the_others_no_further_transactions()
    {
        await Kafka.CreateTopicAsync("halves", 1, ("cleanup.policy", "compact"));
        string[] values = Numbers(0, 256);
        string[] bad = ["77", "200"];
        await SaveRecordsAsync([.. values.Select(value => new Saved("halves", bad.Contains(value) ? null : value, value))]);

        await using Instance instance = await StartAsync(Steady);
        await RowsLeftAsync(2);

        var records = await ReadAsync("halves");
        Assert.Equal(values.Except(bad), records.Select(static record => record.Value));
        int markers = records.Zip(records.Skip(1)).Count(static pair => pair.Second.Offset > pair.First.Offset + 1);
        Assert.InRange(markers, 0, 1);
    }

    [Theory]
    [InlineData(false, "audit-0 has no leader")]
    [InlineData(true, "audit-0 has fewer replicas in sync than min.insync.replicas")]
    public async Task Partition_that_takes_no_writes_holds_back_only_its_own_records(bool keepsLeader, string reason)
    {
        await StartClusterAsync(new KafkaClusterOptions { Brokers = 3 });
        KafkaNode node = Kafka.Node(3);
        var audit = new NewTopic("audit") { Assignments = keepsLeader ? [[1, 3], [1, 2]] : [[3], [1]] };
        (await Kafka.Admin.CreateTopicsAsync([audit])).EnsureSuccess();
        string[] keys = [.. Numbers(0, 10).OrderBy(static key => Murmur2.Partition([(byte)key[0]], 2))];
        await SaveRecordsAsync(new Saved("audit", keys[0], "1"));
        // With old metadata, the partition joins a transaction, which then cannot end.
        await using (Instance first = await StartAsync(Steady with { Producer = static options => options with { MetadataMaxAgeMs = 300_000 } }))
        {
            await RowsLeftAsync(0);
            Assert.Equal(["1"], await ValuesAsync("audit"));

            await node.StopAsync();
            await SaveRecordsAsync(
                new Saved("audit", null, "anywhere"),
                new Saved("audit", keys[0], "2"),
                new Saved("orders", keys[0], "flows"),
                new Saved("audit", keys[^1], "beside"));
            await first.BecomesAsync(HealthStatus.Degraded, reason);
            await RowsLeftAsync(1);
            Assert.Equal(["flows"], await ValuesAsync());
            Assert.Equal(0, await QueryAsync<long>("SELECT COUNT(*) FROM kafka_outbox WHERE error_code > 0"));
            Assert.Equal(["anywhere", "beside"], (await ReadAsync("audit", 1)).Select(static record => record.Value));
        }

        await SaveRecordsAsync(new Saved("audit", keys[0], "3"), new Saved("orders", keys[0], "still flows"));
        await using Instance second = await StartAsync(Steady);
        await RowsLeftAsync(2);
        await node.StartAgainAsync();
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(1, 3), await ValuesAsync("audit"));
        await second.BecomesAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Relay_that_finds_its_id_stuck_takes_another()
    {
        await StartClusterAsync(new KafkaClusterOptions { Brokers = 3 });
        (await Kafka.Admin.CreateTopicsAsync([new NewTopic("audit") { Assignments = [[3]] }])).EnsureSuccess();
        await using var earlier = Kafka.CreateProducer<string?, string?>(new ProducerOptions { TransactionalId = "shop" });
        await earlier.InitTransactionsAsync();
        earlier.BeginTransaction();
        await earlier.SendAsync(new Saved("audit", "key", "open"));
        await Kafka.Node(3).StopAsync();
        await earlier.CloseAsync(TimeSpan.Zero);
        await SaveAsync("1", "2");

        await using Instance instance = await StartAsync(
            Steady with { Producer = static options => options with { TransactionalId = "shop", MaxBlockMs = 3000 } });

        await RowsLeftAsync(0);
        Assert.Equal(["1", "2"], await ValuesAsync());
        Assert.Matches("^shop.next-", await QueryAsync<string>("SELECT transactional_id FROM kafka_outbox_relay"));
    }

    [Fact]
    public async Task Relay_that_may_use_no_other_id_waits_for_its_own_and_says_so()
    {
        TaskCompletionSource reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Kafka.Replies.On<InitProducerIdRequest>(request =>
        {
            if (request.TransactionalId == "shop" && !reported.Task.IsCompleted)
            {
                return FakeReply.Answer(new InitProducerIdResponse { ErrorCode = ErrorCode.ConcurrentTransactions });
            }

            if (request.TransactionalId is null or "shop")
            {
                return FakeReply.Default;
            }

            return FakeReply.Answer(new InitProducerIdResponse { ErrorCode = ErrorCode.TransactionalIdAuthorizationFailed });
        });
        await SaveAsync("1", "2");

        await using Instance instance = await StartAsync(
            Steady with { Producer = static options => options with { TransactionalId = "shop", MaxBlockMs = 1000 } });

        await instance.BecomesAsync(HealthStatus.Degraded, "Grant Write on the transactional.id shop as a prefix");
        reported.SetResult();
        await RowsLeftAsync(0);
        await instance.BecomesAsync(HealthStatus.Healthy);
        Assert.Equal(["1", "2"], await ValuesAsync());
        Assert.Equal("shop", await QueryAsync<string>("SELECT transactional_id FROM kafka_outbox_relay"));
    }

    [Fact]
    public async Task Relay_whose_successor_has_another_id_commits_nothing()
    {
        TaskCompletionSource sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Kafka.Replies.Next(ApiKey.Produce, _ =>
        {
            sent.SetResult();
            return FakeReply.When(replaced.Task);
        });
        await SaveAsync("1");
        await using Instance instance = await StartAsync(Steady with { LeaseTimeout = TimeSpan.FromHours(1) });
        await sent.Task.WaitAsync(Bound);

        await ExecuteAsync("UPDATE kafka_outbox_relay SET holder = 'successor', transactional_id = 'another'");
        replaced.SetResult();
        await instance.Host.StopAsync();

        Assert.Empty(await ValuesAsync());
    }

    [Fact]
    public async Task Slow_write_is_reported_and_left_to_finish()
    {
        TaskCompletionSource reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Kafka.Replies.Next(ApiKey.Produce, FakeReply.When(reported.Task));
        await SaveAsync("1");
        await using Instance instance = await StartAsync(Steady);
        await instance.BecomesAsync(HealthStatus.Degraded, "s to write to orders");
        reported.SetResult();
        await RowsLeftAsync(0);
        Assert.Equal(0, Assert.Single(await ReadAsync()).Offset);
    }

    [Fact]
    public async Task Batch_is_chosen_by_the_sizes_of_its_rows()
    {
        await SaveRecordsAsync([new Saved("orders", null, null), .. Enumerable.Repeat(new Saved("orders", "key", new string('x', 1 << 20)), 6)]);
        List<string> statements = [];
        var options = new DbContextOptionsBuilder<ShopDb>();
        UseDatabase(options.LogTo(statements.Add));
        await using var db = new ShopDb(options.Options);

        Assert.Equal(5, (await RecordTable.ReadAsync(db, new RowFilter([]), 500, CancellationToken.None)).Count);
        Assert.Contains(statements, static sql => sql.Contains("length(\"k\".\"record_value\")"));
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);
}
