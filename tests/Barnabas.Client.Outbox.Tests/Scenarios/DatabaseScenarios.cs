using System.Diagnostics;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

/// <summary>The tests that every database provider has to pass. Together they run each of the outbox's SQL statements.</summary>
public abstract class DatabaseScenarios : OutboxFixture
{
    [Fact]
    public async Task Record_arrives_with_its_partition_timestamp_headers_and_trace()
    {
        await Kafka.CreateTopicAsync("wide", partitions: 3);
        using (new Activity("request").SetParentId("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01").Start())
        {
            await SaveRecordsAsync(
                new("wide", 2, 1234, "", null, new() { { "größe", "a" }, { "größe", "" }, { "none", (string?)null }, { "outbox.id", "inherited" } }),
                new("wide", 2, null, null, ""));
        }

        await using Instance instance = await StartAsync(Steady);
        await RowsLeftAsync(0);

        var records = await ReadAsync("wide", 2);
        Assert.Equal([("", null), (null, "")], records.Select(static record => (record.Key, record.Value)));
        Assert.Equal(1234, records[0].Timestamp);
        Assert.Equal([("größe", "a"), ("größe", ""), ("none", null)], records[0].Headers.Take(3).Select(static header => (header.Key, header.Text)));
        Assert.StartsWith("00-0af7651916cd43dd8448eb211c80319c-", records[0].Headers.GetText("traceparent"));
        Assert.Equal(
            2, records.Select(static record => Guid.Parse(record.Headers.Single(static header => header.Key == "outbox.id").Text!)).Distinct().Count());
    }

    [Fact]
    public async Task Records_are_sent_only_if_their_transaction_commits()
    {
        await using Instance instance = await StartAsync(Steady);
        await PlaceAsync("placed");
        await Assert.ThrowsAsync<DbUpdateException>(() => PlaceAsync("same order again"));
        await using (ShopDb db = Open())
        await using (await db.Database.BeginTransactionAsync())
        {
            await Outbox.AddAsync(db, new("orders", "2", "rolled back"));
            await db.SaveChangesAsync();
        }

        await SaveAsync("last");
        await RowsLeftAsync(0);
        Assert.Equal(["placed", "last"], await ValuesAsync());

        async Task PlaceAsync(string text)
        {
            await using ShopDb db = Open();
            db.Orders.Add(new() { Id = "1" });
            await Outbox.AddAsync(db, new("orders", "1", text));
            await db.SaveChangesAsync();
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(500)]
    public async Task Records_of_a_save_keep_their_order_however_the_database_numbers_them(int batch)
    {
        await SaveAsync(Numbers(0, 10));
        await SaveAsync(Numbers(10, 10));
        await ExecuteAsync("UPDATE kafka_outbox SET id = CASE WHEN id <= 10 THEN 100 - id ELSE 200 + id * 7 % 10 END");

        await using Instance instance = await StartAsync(Steady with { MaxBatchRecords = batch });
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(0, 20), await ValuesAsync());
    }

    [Fact]
    public async Task Several_instances_send_each_record_once_and_in_order()
    {
        OutboxRelayOptions options = Steady with { MaxBatchRecords = 70, LeaseTimeout = TimeSpan.FromMinutes(1) };
        Instance[] instances = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => StartAsync(options)));
        await SaveAsync(Numbers(0, 300));
        await SaveAsync(Numbers(300, 20));
        await RowsLeftAsync(0);
        await Task.WhenAll(instances.Select(static instance => instance.DisposeAsync().AsTask()));
        Assert.Equal(Numbers(0, 320), await ValuesAsync());
    }

    [Fact]
    public async Task Refused_record_holds_back_only_its_key_until_it_is_sent_again()
    {
        await Kafka.CreateTopicAsync("small", 1, ("max.message.bytes", "1000"));
        string large = new('x', 2000);
        await SaveRecordsAsync(
            new("small", "a", "a1"), new("small", "a", large), new("small", "b", "b1"), new("small", "a", "a3"), new("orders", "a", "other topic"));
        await using Instance instance = await StartAsync(Steady);
        await RowsLeftAsync(2);
        await instance.BecomesAsync(HealthStatus.Degraded, "Refused records: 1.");
        Assert.Equal(["a1", "b1"], await ValuesAsync("small"));
        Assert.Equal(["other topic"], await ValuesAsync());
        Assert.Equal(10, await QueryAsync<int>("SELECT error_code FROM kafka_outbox WHERE error IS NOT NULL"));

        await Kafka.CreateTopicAsync("large");
        await ExecuteAsync("UPDATE kafka_outbox SET topic = 'large', error_code = 0");
        await RowsLeftAsync(0);
        Assert.Equal([large, "a3"], await ValuesAsync("large"));
        await instance.BecomesAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Missing_topic_holds_back_only_its_own_records_until_it_exists()
    {
        await SaveRecordsAsync(new("later", "a", "1"), new("orders", "a", "flows"), new("later", "a", "2"));
        await using Instance instance = await StartAsync(Quick with { Producer = static options => options with { MaxBlockMs = 1000 } });
        await RowsLeftAsync(2);
        await instance.BecomesAsync(HealthStatus.Degraded, "The records for later are waiting");
        Assert.Equal(["flows"], await ValuesAsync());

        await Kafka.CreateTopicAsync("later");
        await RowsLeftAsync(0);
        Assert.Equal(["1", "2"], await ValuesAsync("later"));
        await instance.BecomesAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Relay_paused_after_its_read_commits_nothing_once_another_has_taken_over()
    {
        await SaveAsync("1", "2");
        var pause = new PauseAtSend();
        var faults = new DatabaseFaults { Before = _ => pause.Reached.Task.IsCompleted ? pause.Over.Task : Task.CompletedTask };
        await using Instance paused = await StartAsync(Steady with { Producer = options => options with { Interceptors = [pause] } }, faults);
        await pause.Reached.Task.WaitAsync(Bound);
        await using Instance successor = await StartAsync(Quick);
        await SaveAsync("3");
        await RowsLeftAsync(0);

        // The lease is still unwritable for it, so only the brokers can stop its batch.
        faults.Before = static _ => throw new IOException("The database is unreachable.");
        pause.Over.SetResult();
        await paused.Host.StopAsync();
        Assert.NotNull(pause.Refusal);
        await SaveAsync("4");
        await RowsLeftAsync(0);
        Assert.Equal(Numbers(1, 4), await ValuesAsync());
    }

    [Fact]
    public async Task Relay_paused_before_its_delete_causes_one_batch_to_repeat_with_the_same_ids()
    {
        await SaveAsync(Numbers(1, 5));
        TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously), over = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var faults = new DatabaseFaults
        {
            Before = sql => reached.Task.IsCompleted
                || (sql.StartsWith("DELETE", StringComparison.Ordinal) && reached.TrySetResult()) ? over.Task : Task.CompletedTask,
        };
        await using Instance paused = await StartAsync(Steady with { MaxBatchRecords = 2 }, faults);
        await reached.Task.WaitAsync(Bound);
        await using Instance successor = await StartAsync(Quick);
        await RowsLeftAsync(0);
        over.SetResult();

        var records = await ReadAsync();
        Assert.Equal(["1", "2", "1", "2", "3", "4", "5"], records.Select(static record => record.Value));
        Assert.Equal(Numbers(1, 5), records.DistinctBy(static record => record.Headers.GetText("outbox.id")).Select(static record => record.Value));
    }

    [Fact]
    public async Task Instance_without_a_relay_reports_overdue_records()
    {
        await using Instance writer = await StartAsync(relay: null, maxDelay: TimeSpan.Zero);
        Assert.Equal(HealthStatus.Healthy, (await writer.HealthAsync()).Status);
        await SaveAsync("1");
        await writer.BecomesAsync(HealthStatus.Degraded, "The oldest record has waited");
    }

    private sealed class PauseAtSend : IProducerInterceptor<byte[]?, byte[]?>
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Over { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public KafkaException? Refusal { get; private set; }

        public ProducerRecord<byte[]?, byte[]?> OnSend(ProducerRecord<byte[]?, byte[]?> record)
        {
            Reached.TrySetResult();
            Over.Task.Wait(Bound);
            return record;
        }

        public void OnAcknowledgement(RecordMetadata metadata, KafkaException? error) => Refusal ??= error;
    }
}
