using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Serialization;

public sealed partial class JsonBaseTypeTests
{
    private const string Whole = """{"Item":"book","Id":7}""";

    private static readonly Placed Order = new(7, "book");

    private interface IEvent;

    private interface IHasId
    {
        int Id { get; }
    }

    private interface IPublicUser : IHasId;

    private interface IEnvelope
    {
        OrderEvent Event { get; }
    }

    [JsonDerivedType(typeof(User))]
    private interface IWholeUser : IHasId;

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
        Assert.Throws<NotSupportedException>(static () => Write(Serializers.Json<Login>(), new TokenLogin()));
    }

    [Fact]
    public void An_event_that_adds_no_property_is_written_as_declared()
    {
        Assert.Equal("""{"Id":7}""", Write(Serializers.Json(Generated.Default.OrderEvent), new Paid(7)));
        Assert.Equal("""{"key":7}""", Write(Serializers.Json<IRenamed>(), new Paid(7)));
    }

    [Fact]
    public void An_interface_with_properties_hides_the_others_and_warns_once()
    {
        const string View = """{"Id":7}""";
        var user = new User(7, "secret");
        var preserving = new JsonSerializerOptions { ReferenceHandler = ReferenceHandler.Preserve };

        AssertHides(View, Serializers.Json<IHasId>(), user);
        AssertHides(View, Serializers.Json<IPublicUser>(), user);
        AssertHides(View, Serializers.Json(Generated.Default.IPublicUser), user);
        AssertHides(View, Serializers.Json<IHasId>(), new Unwritable(7));
        AssertHides("""{"key":7}""", Serializers.Json<IRenamed>(), Order);
        AssertHides("""{"$id":"1","Id":7}""", Serializers.Json<IHasId>(preserving), user);
        AssertHides($$"""{"Users":[{{View}},{{View}}]}""", Serializers.Json<Team>(), new Team([user, user]));
        AssertHides($$"""{"Users":[{{View}}]}""", Serializers.Json<object>(), new Team([user]));
        AssertHides($$"""{"Event":{{Whole}}}""", Serializers.Json<IEnvelope>(), new Envelope(Order, "secret"));
    }

    [Fact]
    public void Nothing_warns_if_the_interface_hides_nothing_or_names_the_type()
    {
        using var log = new LogLines { Lowest = LogLevel.Warning };

        Assert.Equal("""{"key":7}""", Write(Bound(Serializers.Json<IRenamed>(), log), new Paid(7)));
        Assert.Equal("""{"Id":7,"Hash":"secret"}""", Write(Bound(Serializers.Json<IWholeUser>(), log), new User(7, "secret")));
        Assert.Empty(log.Texts);
    }

    private static void AssertHides<T>(string expected, ISerializer<T> serializer, T value)
    {
        using var log = new LogLines { Lowest = LogLevel.Warning };
        ISerializer<T> warning = Bound(serializer, log);

        Assert.All([serializer, warning, warning], one => Assert.Equal(expected, Write(one, value)));
        Assert.Contains("[JsonDerivedType]", Assert.Single(log.Texts));
    }

    private static ISerializer<T> Bound<T>(ISerializer<T> serializer, LogLines log) =>
        (ISerializer<T>)IWarningSerializer.Bind(serializer, log)!;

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

    private sealed record User(int Id, string Hash) : IPublicUser, IWholeUser;

    private sealed record Unwritable(int Id, [property: JsonPropertyName("Id")] int OtherId = 0) : IHasId;

    private sealed record Team(IPublicUser[] Users);

    private sealed record Envelope(OrderEvent Event, string Token) : IEnvelope;

    private abstract record Login
    {
        [JsonIgnore]
        public abstract string Secret { get; }
    }

    private sealed record TokenLogin(int Id = 7) : Login
    {
        public override string Secret => "secret";
    }

    [JsonSerializable(typeof(IPublicUser))]
    [JsonSerializable(typeof(Batch))]
    [JsonSerializable(typeof(Placed))]
    private sealed partial class Generated : JsonSerializerContext;
}
