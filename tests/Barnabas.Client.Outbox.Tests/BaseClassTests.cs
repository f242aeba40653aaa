using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>Values that are written as an interface, or as a base class that is not abstract.</summary>
public sealed class BaseClassTests
{
    private static readonly Placed Order = new(3, "book");

    [Fact]
    public async Task The_outbox_refuses_a_key_or_a_value_that_would_lose_properties()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddDbContext<EventsDb>(static options => options.UseSqlite("Data Source=:memory:"))
            .BuildServiceProvider();
        var db = services.GetRequiredService<EventsDb>();
        var outbox = new KafkaOutbox<IHasId, OrderEvent>(Serializers.Json<IHasId>(), Serializers.Json<OrderEvent>());

        await outbox.AddAsync(db, new("orders", new Paid(1), new Paid(1)));
        await Assert.ThrowsAsync<NotSupportedException>(async () => await outbox.AddAsync(db, new("orders", new Paid(2), Order)));
        await Assert.ThrowsAsync<NotSupportedException>(async () => await outbox.AddAsync(db, new("orders", Order, new Paid(2))));

        Assert.Single(db.ChangeTracker.Entries());
    }

    [Fact]
    public async Task So_does_a_producer()
    {
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<string, OrderEvent?>(
            new ProducerOptions { ValueSerializer = Serializers.Json<OrderEvent>() });

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() => producer.SendAsync(new("orders", "key", Order)));

        Assert.Contains("[JsonDerivedType(typeof(Placed), \"Placed\")] to OrderEvent", refusal.Message);
        Assert.Equal(0, (await producer.SendAsync(new("orders", "key", new Paid(2)))).Offset);
    }

    private interface IHasId
    {
        int Id { get; }
    }

    private record OrderEvent(int Id) : IHasId;

    private sealed record Placed(int Id, string Item) : OrderEvent(Id);

    private sealed record Paid(int Id) : OrderEvent(Id);

    private sealed class EventsDb(DbContextOptions<EventsDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaOutbox();
    }
}
