using System.Collections.Concurrent;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Shop;
using Shop.Messages;

namespace Barnabas.Client.Schemas.Tests;

public sealed class EventTypeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_schema_chooses_among_the_types_that_have_a_handler(bool idInHeader)
    {
        await using var registry = new TestRegistry();
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        object[] expected =
        [
            await SendAsync(Serializers.Protobuf<Invoice>(), new Invoice { Customer = "ann" }),
            await SendAsync(Serializers.Protobuf<Shipment.Types.Parcel>(), new Shipment.Types.Parcel { Code = "p" }),
            await SendAsync(Serializers.Avro<Order>(), new Order { Customer = "bob", Amount = 3 }),
            await SendAsync(Serializers.JsonSchema<Refund>(), new Refund(7)),
        ];
        await SendAsync(Serializers.Protobuf<Shipment.Types.Pallet>(), new Shipment.Types.Pallet { Code = "unknown" });
        await SendAsync(Serializers.JsonSchema<Fine>(), new Fine(9));
        ConcurrentQueue<object> handled = [];
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services
            .AddKafkaConsumerService<string, object>(new ConsumerServiceOptions { Topics = ["events"] }, options => options with
            {
                BootstrapServers = kafka.BootstrapServers,
                GroupId = "audit",
                AutoOffsetReset = AutoOffsetReset.Earliest,
                SchemaRegistry = registry.Options,
                ValueDeserializer = Deserializers.BySchema<object>(),
            })
            .Handle<Invoice>(NoteAsync).Handle<Shipment.Types.Parcel>(NoteAsync).Handle<Order>(NoteAsync).Handle<Refund>(NoteAsync)
            .SkipUnknownTypes();
        using IHost host = builder.Build();

        await host.StartAsync();
        await kafka.IdleAsync(TimeSpan.FromMinutes(1));
        await host.StopAsync();

        Assert.Equal(expected, handled);

        Task NoteAsync<T>(ConsumerRecord<string, T> record, IServiceProvider services, CancellationToken cancellation)
        {
            handled.Enqueue(record.Value!);
            return Task.CompletedTask;
        }

        async Task<T> SendAsync<T>(ISerializer serializer, T value)
        {
            var schemas = registry.Options with { ValueSubjectNameStrategy = SubjectNaming.Record, SchemaIdInHeader = idInHeader };
            await using var producer = kafka.CreateProducer<string, T>(new ProducerOptions { ValueSerializer = serializer, SchemaRegistry = schemas });
            await producer.SendAsync(new("events", "key", value));
            return value;
        }
    }

    private sealed record Refund(int Cents);

    private sealed record Fine(int Cents);
}
