using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Tests.Serialization;

public sealed partial class JsonBaseTypeTests
{
    private const string Whole = """{"Item":"book","Id":7}""";

    private static readonly Placed Order = new(7, "book");

    private interface IEvent
    {
        int Id { get; }
    }

    private interface IRenamed
    {
        [JsonPropertyName("key")]
        int Id { get; }
    }

    [Fact]
    public void An_event_keeps_the_properties_of_its_own_type()
    {
        Assert.Equal(Whole, Write(Serializers.Json<OrderEvent>(), Order));
        Assert.Equal(Whole, Write(Serializers.Json<IEvent>(), Order));
        Assert.Equal(Whole, Write(Serializers.Json(Generated.Default.OrderEvent), Order));
        Assert.Equal(Whole.ToLowerInvariant(), Write(Serializers.Json<OrderEvent>(JsonSerializerOptions.Web), Order));
        Assert.Equal(Whole, Write(Serializers.Json<OrderEvent>(new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.IgnoreCycles }), Order));
    }

    [Fact]
    public void So_does_an_event_inside_another_value()
    {
        const string Expected = $$"""{"Events":[{{Whole}},null]}""";
        var batch = new Batch([Order, null]);

        Assert.Equal(Expected, Write(Serializers.Json<Batch>(), batch));
        Assert.Equal(Expected, Write(Serializers.Json<object>(), batch));
        Assert.Equal(Expected, Write(Serializers.Json(Generated.Default.Batch), batch));
    }

    [Fact]
    public void An_event_that_cannot_be_written_whole_is_refused()
    {
        Assert.Throws<NotSupportedException>(static () => Write(Serializers.Json(Generated.Default.OrderEvent), new Shipped(7, "post")));
        Assert.Throws<NotSupportedException>(static () => Write(Serializers.Json<IRenamed>(), Order));
    }

    [Fact]
    public void An_event_that_adds_no_property_is_written_as_declared()
    {
        Assert.Equal("""{"Id":7}""", Write(Serializers.Json(Generated.Default.OrderEvent), new Paid(7)));
        Assert.Equal("""{"key":7}""", Write(Serializers.Json<IRenamed>(), new Paid(7)));
    }

    private static string Write<T>(ISerializer<T> serializer, T value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        serializer.Serialize(value, bytes, "orders", null);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    private abstract record OrderEvent(int Id) : IEvent, IRenamed;

    private sealed record Placed(int Id, string Item) : OrderEvent(Id);

    private sealed record Shipped(int Id, string Carrier) : OrderEvent(Id);

    private sealed record Paid(int Id) : OrderEvent(Id);

    private sealed record Batch(OrderEvent?[] Events);

    [JsonSerializable(typeof(Batch))]
    [JsonSerializable(typeof(Placed))]
    private sealed partial class Generated : JsonSerializerContext;
}
