using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Outbox.Tests;

/// <summary>Values that are written as an interface, or as a base class that is not abstract.</summary>
public sealed class BaseClassTests
{
    private static readonly OrderEvent[] Events = [new OrderEvent(1), new Paid(2), new Placed(3, "book"), new Placed(4, "pen")];

    [Fact]
    public async Task The_outbox_warns_once_of_a_type_that_loses_properties()
    {
        using var log = new LogLines { Lowest = LogLevel.Warning };
        await using ServiceProvider services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(log)
            .AddDbContext<EventsDb>(static options => options.UseSqlite("Data Source=:memory:"))
            .BuildServiceProvider();
        var outbox = new KafkaOutbox<string, OrderEvent>(valueSerializer: Serializers.Json<OrderEvent>());

        foreach (OrderEvent sent in Events)
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            await outbox.AddAsync(scope.ServiceProvider.GetRequiredService<EventsDb>(), new("orders", "key", sent));
        }

        Assert.StartsWith("A Placed for orders", Assert.Single(log.Texts, static line => line.Contains("base class")));
    }

    [Fact]
    public async Task So_does_a_producer()
    {
        using var log = new LogLines { Lowest = LogLevel.Warning };
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Logging = log });
        await kafka.CreateTopicAsync("orders");
        await using var producer = kafka.CreateProducer<string, OrderEvent?>(
            new ProducerOptions { ValueSerializer = Serializers.Json<OrderEvent>() });

        await Task.WhenAll(Events.Append(null).Select(sent => producer.SendAsync(new("orders", "key", sent))));

        Assert.StartsWith("A Placed for orders", Assert.Single(log.Texts, static line => line.Contains("base class")));
    }

    [Fact]
    public async Task Both_warn_of_a_key_whose_interface_hides_properties()
    {
        using var log = new LogLines { Lowest = LogLevel.Warning };
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Logging = log });
        await kafka.CreateTopicAsync("orders");
        await using ServiceProvider services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(log)
            .AddDbContext<EventsDb>(static options => options.UseSqlite("Data Source=:memory:"))
            .BuildServiceProvider();
        var keys = Serializers.Json<IHasId>();
        await using var producer = kafka.CreateProducer<IHasId?, string>(new ProducerOptions { KeySerializer = keys });

        await producer.SendAsync(new("orders", Events[2], "value"));
        await new KafkaOutbox<IHasId?, string>(keySerializer: keys).AddAsync(services.GetRequiredService<EventsDb>(), new("orders", Events[2], "value"));

        Assert.Equal(2, log.Texts.Count(static line => line.Contains("A Placed was written with only the properties of the interface IHasId")));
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
