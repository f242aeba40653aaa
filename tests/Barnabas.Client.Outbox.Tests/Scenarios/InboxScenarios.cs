using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Outbox.Inbox;
using Barnabas.Client.Records;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

/// <summary>The tests of the inbox that every database provider has to pass.</summary>
public abstract class InboxScenarios : OutboxFixture
{
    protected static readonly ConsumerRecord<byte[]?, byte[]?> Sample = SampleAt(offset: 2, headers: []);

    [Fact]
    public async Task Failures_duplicates_and_a_replay_leave_one_effect_of_each_record()
    {
        await Kafka.CreateTopicAsync("bills");
        await using var producer = Kafka.CreateProducer<string, string>();
        foreach (var (value, id) in new[] { ("relayed", "1"), ("relayed", "1"), ("copied header", "1"), ("plain", null), ("plain", null) })
        {
            await producer.SendAsync(new("orders", "key", value) { Headers = id is null ? null : new Headers { { "outbox.id", id } } });
        }

        int calls = 0;
        for (int run = 0; run < 2; run++)
        {
            await using (await StartAsync(Steady, more: services => AddBilling(services).UseInbox(typeof(ShopDb)).Handle(BillAsync)))
            {
                await Kafka.IdleAsync(Bound);
            }

            (await Kafka.Admin.DeleteConsumerGroupsAsync(["billing"])).EnsureSuccess();
        }

        Assert.Equal(["relayed", "copied header", "plain", "plain"], await ValuesAsync("bills"));
        Assert.Equal(4, await OrderCountAsync());

        async Task BillAsync(ConsumerRecord<string, string> record, IServiceProvider services, CancellationToken cancellation)
        {
            var db = services.GetRequiredService<ShopDb>();
            await Outbox.AddAsync(db, new("bills", record.Key, record.Value), cancellation);
            await SaveOrderAsync(db);
            if (++calls == 1)
            {
                throw new IOException("The handler fails after it has saved.");
            }
        }
    }

    [Fact]
    public async Task Handler_that_returns_early_because_it_is_cancelled_commits_nothing()
    {
        using var stop = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => HandleAsync(
            async db =>
            {
                await SaveOrderAsync(db);
                await stop.CancelAsync();
            },
            cancellation: stop.Token));
        Assert.Equal(0, await OrderCountAsync());

        await HandleAsync(SaveOrderAsync);
        Assert.Equal(1, await OrderCountAsync());
    }

    [Fact]
    public async Task Each_group_handles_a_record_and_only_expired_notes_are_removed()
    {
        await HandleAsync(SaveOrderAsync);
        await HandleAsync(SaveOrderAsync, group: "shipping");
        await using (ShopDb db = Open())
        {
            for (int note = 0; note <= NoteTable.MaxRemovedAtOnce; note++)
            {
                NoteTable.Add(db, Guid.NewGuid(), expiresAtMs: note);
            }

            await db.SaveChangesAsync();
        }

        await using var instance = await StartAsync(
            relay: null, more: static services => AddBilling(services).UseInbox(typeof(ShopDb)).Handle(static (_, _, _) => Task.CompletedTask));

        await Poll.UntilAsync("the old notes are gone", Bound, async () => await QueryAsync<long>("SELECT COUNT(*) FROM kafka_inbox") <= 2);
        await HandleAsync(SaveOrderAsync);
        Assert.Equal(2, await OrderCountAsync());
    }

    protected static ConsumerRecord<byte[]?, byte[]?> SampleAt(long offset, Headers headers) => new()
    {
        TopicPartition = new TopicPartition("orders", 1),
        Offset = offset,
        Timestamp = 3,
        TimestampType = TimestampType.CreateTime,
        LeaderEpoch = null,
        SerializedKeySize = -1,
        SerializedValueSize = 1,
        Key = null,
        Value = "a"u8.ToArray(),
        Headers = headers,
    };

    protected static ConsumerServiceBuilder<string, string> AddBilling(IServiceCollection services) => services.AddKafkaConsumerService<string, string>(
        new ConsumerServiceOptions { Topics = ["orders"], Retries = 1, RetryPause = TimeSpan.FromMilliseconds(1) },
        static options => options with { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest, IsolationLevel = IsolationLevel.ReadCommitted });

    protected static Task SaveOrderAsync(ShopDb db)
    {
        db.Orders.Add(new Order { Id = $"{Guid.NewGuid()}" });
        return db.SaveChangesAsync();
    }

    protected async Task<int> OrderCountAsync()
    {
        await using ShopDb db = Open();
        return await db.Orders.CountAsync();
    }

    /// <summary>One attempt at <see cref="Sample"/>.</summary>
    protected async Task HandleAsync(Func<ShopDb, Task> handle, string group = "billing", CancellationToken cancellation = default)
    {
        await using ShopDb db = Open();
        await using var services = new ServiceCollection().AddSingleton(db).BuildServiceProvider();
        await new DatabaseInbox(typeof(ShopDb), TimeSpan.FromHours(1)).HandleOnceAsync(group, Sample, null, services, () => handle(db), cancellation);
    }
}
