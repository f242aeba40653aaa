using System.Buffers;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Shop;
using Shop.Messages;

namespace Barnabas.Client.Schemas.Tests;

/// <summary>An outbox's payload gets its id later, from nothing but the note.</summary>
public sealed class DeferredIdTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_completed_record_equals_one_that_was_written_at_once(bool isInHeader)
    {
        await CompareAsync(static options => Serializers.Avro<Order>(options), new Order { Customer = "ann", Amount = 3 });
        await CompareAsync(static options => Serializers.Avro<string>(options), "a");
        await CompareAsync(static options => Serializers.Protobuf<Invoice>(options), new Invoice { Customer = "ann", Due = new() { Seconds = 60 } });
        await CompareAsync(static options => Serializers.Protobuf<Shipment.Types.Pallet>(options), new Shipment.Types.Pallet { Code = "p" });
        await CompareAsync(static options => Serializers.JsonSchema<DayOfWeek[]>(registry: options), [DayOfWeek.Monday]);

        async Task CompareAsync<T>(Func<SchemaRegistryOptions, IAsyncSerializer<T?>> create, T value)
        {
            await using var registry = new TestRegistry { Failure = 503 };
            var serializer = create(registry.Options with { SchemaIdInHeader = isInHeader });
            var deferring = (IDeferringSerializer<T>)serializer;
            deferring.ShareRegistry();
            ArrayBufferWriter<byte> payload = new();
            Headers late = [], prompt = [];
            var context = new SerializationContext("orders", RecordPart.Value, late);
            string? note = await deferring.SerializeOrDeferAsync(value, payload, context, default);

            registry.Failure = 0;
            byte[] completed = await new DeferredSchemas(new ProducerOptions()).CompleteAsync(note!, payload.WrittenSpan.ToArray(), context, default);

            Assert.Equal(await TestRegistry.WriteAsync(create(registry.Options with { SchemaIdInHeader = isInHeader }), value, prompt), completed);
            Assert.Equal(prompt.Select(static header => header.Value), late.Select(static header => header.Value));
        }
    }
}
