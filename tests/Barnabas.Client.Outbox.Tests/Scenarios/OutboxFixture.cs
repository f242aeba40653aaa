using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

/// <summary>A database and a broker for one test, with the topic <c>orders</c> of one partition.</summary>
public abstract class OutboxFixture : IAsyncLifetime
{
    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    protected static readonly KafkaOutbox<string?, string?> Outbox = new();

    /// <summary>The lease never expires by accident, however busy the machine is.</summary>
    protected static readonly OutboxRelayOptions Steady = new() { PollInterval = TimeSpan.FromMilliseconds(20) };

    protected static readonly OutboxRelayOptions Quick = Steady with { LeaseTimeout = TimeSpan.FromSeconds(1) };

    protected KafkaCluster Kafka { get; set; } = null!;

    public virtual async ValueTask InitializeAsync()
    {
        await StartClusterAsync(new());
        await using ShopDb db = Open();
        await db.Database.EnsureCreatedAsync();
    }

    public virtual async ValueTask DisposeAsync()
    {
        await Kafka.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected abstract void UseDatabase(DbContextOptionsBuilder options);

    protected static string[] Numbers(int from, int count) => [.. Enumerable.Range(from, count).Select(static number => $"{number}")];

    protected virtual async Task StartClusterAsync(KafkaClusterOptions options)
    {
        if (Kafka is not null)
        {
            await Kafka.DisposeAsync();
        }

        Kafka = await KafkaCluster.StartAsync(options with
        {
            InMemoryDisk = true,
            Configuration = new Dictionary<string, string> { ["auto.create.topics.enable"] = "false" },
        });
        await Kafka.CreateTopicAsync("orders");
    }

    protected ShopDb Open()
    {
        var options = new DbContextOptionsBuilder<ShopDb>();
        UseDatabase(options);
        return new(options.Options);
    }

    /// <param name="relay">Null for an instance without a relay.</param>
    /// <param name="faults">Applies to this instance only.</param>
    /// <param name="user">The relay's user, if the cluster has security.</param>
    /// <param name="maxDelay">Of the health check.</param>
    /// <param name="more">Adds further services.</param>
    protected async Task<Instance> StartAsync(
        OutboxRelayOptions? relay, DatabaseFaults? faults = null, string user = TestUser.Admin, TimeSpan? maxDelay = null, Action<IServiceCollection>? more = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection(Kafka.ClientProperties(user)!);
        builder.Services.AddKafkaDefaults(builder.Configuration);
        builder.Services.AddDbContext<ShopDb>(options => UseDatabase(options.AddInterceptors(faults is null ? [] : [faults])));
        builder.Services.AddHealthChecks().AddKafkaOutbox<ShopDb>(maxDelay: maxDelay ?? TimeSpan.FromSeconds(1));
        if (relay is not null)
        {
            builder.Services.AddKafkaOutboxRelay<ShopDb>(relay);
        }

        more?.Invoke(builder.Services);
        IHost host = builder.Build();
        await host.StartAsync();
        return new(host);
    }

    protected Task SaveAsync(params string[] values) =>
        SaveRecordsAsync([.. values.Select(static value => new ProducerRecord<string?, string?>("orders", "key", value))]);

    protected async Task SaveRecordsAsync(params ProducerRecord<string?, string?>[] records)
    {
        await using ShopDb db = Open();
        foreach (var record in records)
        {
            await Outbox.AddAsync(db, record);
        }

        await db.SaveChangesAsync();
    }

    protected async Task<T> QueryAsync<T>(string sql)
    {
        await using ShopDb db = Open();
        return (await db.Database.SqlQueryRaw<T>(sql).ToListAsync()).Single();
    }

    protected async Task ExecuteAsync(string sql)
    {
        await using ShopDb db = Open();
        await db.Database.ExecuteSqlRawAsync(sql);
    }

    protected Task RowsLeftAsync(long count) =>
        Poll.UntilAsync($"{count} rows are left in the outbox", Bound, async () => await QueryAsync<long>("SELECT COUNT(*) FROM kafka_outbox") == count);

    /// <summary>Everything that has been committed to a topic. It ends at a marker record, which is behind every transaction that has begun.</summary>
    protected async Task<List<ConsumerRecord<string?, string?>>> ReadAsync(string topic = "orders", int partition = 0)
    {
        await using var producer = Kafka.CreateProducer<string?, string?>();
        long end = (await producer.SendAsync(new(topic, partition, null, "end of the test", ""))).Offset;
        await using var consumer = Kafka.CreateConsumer<string?, string?>(
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([new(topic, partition)]);
        using var bound = new CancellationTokenSource(Bound);
        List<ConsumerRecord<string?, string?>> records = [];
        while (records.Count == 0 || records[^1].Offset < end)
        {
            records.AddRange(await consumer.PollAsync(Bound, bound.Token));
        }

        return records.FindAll(static record => record.Key != "end of the test");
    }

    protected async Task<string[]> ValuesAsync(string topic = "orders") => [.. (await ReadAsync(topic)).Select(static record => record.Value!)];
}
