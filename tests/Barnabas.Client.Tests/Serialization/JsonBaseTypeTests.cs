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
    private static readonly JsonSerializerOptions Preserving = new() { ReferenceHandler = ReferenceHandler.Preserve };

    private interface IEvent;

    [JsonPolymorphic(UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToNearestAncestor)]
    [JsonDerivedType(typeof(Employee))]
    private interface INamed;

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
    public void An_interface_that_would_hide_properties_is_refused()
    {
        var user = new User(7, "secret");

        AssertRefused(Serializers.Json<IHasId>(), user);
        AssertRefused(Serializers.Json<IPublicUser>(), user);
        AssertRefused(Serializers.Json(Generated.Default.IPublicUser), user);
        AssertRefused(Serializers.Json<IHasId>(), new Unwritable(7));
        AssertRefused(Serializers.Json<IRenamed>(), Order);
        AssertRefused(Serializers.Json<IHasId>(Preserving), user);
        AssertRefused(Serializers.Json<Team>(), new Team([user, user]));
        AssertRefused(Serializers.Json<object>(), new Team([user]));
        AssertRefused(Serializers.Json<IEnvelope>(), new Envelope(Order, "secret"));
    }

    [Fact]
    public void So_is_a_base_class_at_any_depth()
    {
        var card = new CardPayment(7, "1234");

        AssertRefused(Serializers.Json<Payment>(), card);
        AssertRefused(Serializers.Json(Generated.Default.Payment), card);
        AssertRefused(Serializers.Json<List<Payment>>(), [new Payment(1), card]);
        AssertRefused(Serializers.Json<Dictionary<string, Payment>>(), new() { ["first"] = card });
        AssertRefused(Serializers.Json<OrderEvent>(), new Settled(7, card));
        AssertRefused(Serializers.Json(Generated.Default.Settled), new Settled(7, card));
        AssertRefused(Serializers.Json<Batch>(Preserving), new Batch([Order]));
    }

    [Fact]
    public void A_value_is_written_if_it_loses_nothing_or_the_application_has_chosen_the_loss()
    {
        Assert.Equal("""{"Id":7,"Hash":"secret"}""", Write(Serializers.Json<IWholeUser>(), new User(7, "secret")));
        Assert.Equal("""{"Cents":7}""", Write(Serializers.Json<Payment>(), new CashPayment(7)));
        Assert.Equal("""{"Cents":7}""", Write(Serializers.Json(Generated.Default.Payment), new CashPayment(7)));
        Assert.Equal("""{"Cents":7}""", Write(Serializers.Json<Payment>(), new DiscreetPayment(7, "1234")));
        Assert.Equal("""{"Name":"ann"}""", Write(Serializers.Json<Person>(), new Employee("ann", 1)));
        Assert.Equal("""{"Salary":1,"Name":"ann"}""", Write(Serializers.Json<INamed>(), new Manager("ann", 1, 2)));
    }

    [Fact]
    public void A_public_field_is_refused_unless_the_options_include_it()
    {
        var withFields = new JsonSerializerOptions { IncludeFields = true };

        var refusal = Assert.Throws<NotSupportedException>(static () => Write(Serializers.Json<List<(int, int)>>(), [(1, 2)]));

        Assert.Contains("would lose its field Item1", refusal.Message);
        Assert.Equal("""{"Item1":1,"Item2":2}""", Write(Serializers.Json<(int, int)>(withFields), (1, 2)));
    }

    private static void AssertRefused<T>(ISerializer<T> serializer, T value) =>
        Assert.Contains("[JsonDerivedType(", Assert.Throws<NotSupportedException>(() => Write(serializer, value)).Message);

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

    private record Payment(int Cents);

    private sealed record CashPayment(int Cents) : Payment(Cents);

    private sealed record CardPayment(int Cents, string Card) : Payment(Cents);

    private sealed record DiscreetPayment(int Cents, [property: JsonIgnore] string Card) : Payment(Cents);

    private sealed record Settled(int Id, Payment Payment) : OrderEvent(Id);

    [JsonPolymorphic(UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType)]
    [JsonDerivedType(typeof(Person))]
    private record Person(string Name);

    private record Employee(string Name, int Salary) : Person(Name), INamed;

    private sealed record Manager(string Name, int Salary, int Bonus) : Employee(Name, Salary);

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
    [JsonSerializable(typeof(Settled))]
    private sealed partial class Generated : JsonSerializerContext;
}
