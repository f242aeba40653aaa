using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;
using Barnabas.Schemas.Languages;
using static Barnabas.Client.Schemas.Tests.TestRegistry;

namespace Barnabas.Client.Schemas.Tests;

public sealed class JsonSchemaTests : IAsyncDisposable
{
    private readonly TestRegistry _registry = new();

    private SchemaRegistryOptions Options => _registry.Options;

    public ValueTask DisposeAsync() => _registry.DisposeAsync();

    [Fact]
    public async Task A_class_may_gain_an_optional_property_but_not_a_required_one()
    {
        byte[] first = await WriteAsync(Serializers.JsonSchema<First>(JsonSerializerOptions.Web, Options), new("ann"));
        byte[] second = await WriteAsync(Serializers.JsonSchema<Optional>(JsonSerializerOptions.Web, Options), new("bob", "soon"));
        var refusal =
            await Assert.ThrowsAsync<KafkaException>(() => WriteAsync(Serializers.JsonSchema<Required>(JsonSerializerOptions.Web, Options), new("cy", 1)));

        Assert.Equal("\0\0\0\0\u0001{\"customer\":\"ann\"}", Encoding.UTF8.GetString(first));
        Assert.Equal(2, second[4]);
        Assert.Contains("amount", refusal.Message);
        Assert.Equal(new("ann"), Deserializers.JsonSchema<Optional>(JsonSerializerOptions.Web).Deserialize(first, false, "orders", null));
    }

    [Fact]
    public async Task What_is_written_is_valid_under_the_derived_schema()
    {
        Drawing inner = new([], null, new() { ["a"] = 1.5m }, DayOfWeek.Monday, DateTimeOffset.UnixEpoch, Guid.Empty);
        Drawing drawing = inner with { Shapes = [new Circle(2), new Square(3)], Parent = inner };

        byte[] bytes = await WriteAsync(Serializers.JsonSchema<Drawing>(registry: Options), drawing);

        Assert.Equal(bytes, await WriteAsync(Serializers.JsonSchema<Drawing>(registry: Options with { UseLatestVersion = true }), drawing));
    }

    [Fact]
    public async Task A_value_with_more_properties_than_the_schema_of_its_base_type_is_refused()
    {
        var serializer = Serializers.JsonSchema<Payment>(registry: Options);

        Assert.Equal("""{"Cents":5}"""u8.ToArray(), (await WriteAsync(serializer, new Cash(5)))[5..]);
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync(serializer, new Card(5, "visa")));
        Assert.Contains("[JsonDerivedType(typeof(Card), \"Card\")]", refusal.Message);
    }

    [Fact]
    public async Task So_is_one_with_more_properties_than_its_interface()
    {
        var serializer = Serializers.JsonSchema<IAmount>(registry: Options);

        Assert.Equal("""{"Cents":5}"""u8.ToArray(), (await WriteAsync(serializer, new Cash(5)))[5..]);
        await Assert.ThrowsAsync<NotSupportedException>(() => WriteAsync(serializer, new Card(5, "visa")));
    }

    [Fact]
    public async Task With_the_latest_version_each_value_is_validated()
    {
        await _registry.RegisterAsync("orders-value", """{"properties":{"Customer":{"maxLength":3}}}""", SchemaType.Json);
        var serializer = Serializers.JsonSchema<First>(registry: Options with { UseLatestVersion = true });

        Assert.Equal(1, (await WriteAsync(serializer, new("ann")))[4]);
        Assert.Contains("Customer", (await Assert.ThrowsAsync<KafkaException>(() => WriteAsync(serializer, new("anne")))).Message);
    }

    [Fact]
    public async Task A_serializer_of_object_uses_the_schema_of_each_value()
    {
        var any = Serializers.JsonSchema<object>(registry: Options);

        Assert.Equal(await WriteAsync(Serializers.JsonSchema<First>(registry: Options), new("ann")), await WriteAsync<object>(any, new First("ann")));
        Assert.Equal(2, (await WriteAsync<object>(any, new Optional("bob")))[4]);
        await Assert.ThrowsAsync<KafkaException>(() => WriteAsync<object>(any, new Circle(1)));
    }

    [Fact]
    public async Task A_derived_type_that_is_sent_as_object_fits_its_own_schema()
    {
        byte[] bytes = await WriteAsync<object>(Serializers.JsonSchema<object>(registry: Options), new Circle(1));

        Assert.Equal("""{"Radius":1}"""u8.ToArray(), bytes[5..]);
    }

    [Fact]
    public async Task A_serializer_of_object_registers_no_schema_that_allows_anything()
    {
        var any = Serializers.JsonSchema<object>(registry: Options);
        foreach (object value in new[] { new object(), JsonElement.Parse("{}"), new JsonObject(), new Dictionary<string, object>() })
        {
            Assert.Contains("allows anything", (await Assert.ThrowsAsync<KafkaException>(() => WriteAsync(any, value))).Message);
        }

        Assert.Empty(await _registry.SubjectsAsync());
    }

    [Fact]
    public async Task A_schema_that_allows_anything_replaces_none_that_checks_records()
    {
        var node = new JsonObject { ["Customer"] = "ann" };
        await WriteAsync(Serializers.JsonSchema<First>(registry: Options), new("ann"));

        var refusal = await Assert.ThrowsAsync<KafkaException>(() => WriteAsync<JsonNode>(Serializers.JsonSchema<JsonNode>(registry: Options), node));

        Assert.Contains("allows anything", refusal.Message);
        Assert.Equal(1, (await WriteAsync<object>(Serializers.JsonSchema<object>(registry: Options with { UseLatestVersion = true }), node))[4]);
    }

    [Fact]
    public async Task An_application_may_begin_a_subject_with_such_a_schema() =>
        Assert.Equal(1, (await WriteAsync<JsonNode>(Serializers.JsonSchema<JsonNode>(registry: Options), new JsonObject()))[4]);

    [Theory]
    [InlineData(JsonIgnoreCondition.Never, "Customer Cents Marked")]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault, "Customer Marked")]
    public async Task A_reader_requires_what_the_derived_schema_requires(JsonIgnoreCondition omitted, string required)
    {
        var json = new JsonSerializerOptions { DefaultIgnoreCondition = omitted };
        byte[] whole = await WriteAsync(Serializers.JsonSchema<Mixed>(json, Options), new("ann", 1, 2) { Settable = 3, Marked = "a" });
        var version = await _registry.Client.GetVersionAsync("orders-value", 1, TestContext.Current.CancellationToken);
        string[] names = [.. JsonNode.Parse(whole.AsSpan(5))!.AsObject().Select(static property => property.Key)];

        Assert.Equal(required.Split(' '), JsonNode.Parse(version.Source.Text)!["required"]!.AsArray().GetValues<string>());
        Assert.Equal(required.Split(' '), names.Where(IsUnreadableWithout));

        bool IsUnreadableWithout(string name)
        {
            JsonObject rest = JsonNode.Parse(whole.AsSpan(5))!.AsObject();
            rest.Remove(name);
            byte[] bytes = [.. whole[..5], .. JsonSerializer.SerializeToUtf8Bytes(rest)];
            return Record.Exception(() => Deserializers.JsonSchema<Mixed>(json).Deserialize(bytes, false, "orders", null)) is JsonException;
        }
    }

    [Fact]
    public void Plain_json_is_unreadable() => Assert.Contains(
        "no schema id", Assert.Throws<InvalidDataException>(
            static () => Deserializers.JsonSchema<First>().Deserialize("{\"Customer\":\"a\"}"u8, false, "t", null)).Message);

    private sealed record Mixed(string Customer, long Cents, int Quantity = 1)
    {
        public long Settable { get; set; }

        public required string Marked { get; init; }
    }

    private sealed record First(string Customer);

    private sealed record Optional(string Customer, string? Note = null);

    private sealed record Required(string Customer, int Amount, string? Note = null);

    private sealed record Drawing(List<Shape> Shapes, Drawing? Parent, Dictionary<string, decimal> Prices, DayOfWeek Day, DateTimeOffset Time, Guid Id);

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square), "square")]
    private abstract record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed record Square(int Side) : Shape;

    private interface IAmount
    {
        int Cents { get; }
    }

    private abstract record Payment(int Cents) : IAmount;

    private sealed record Cash(int Cents) : Payment(Cents);

    private sealed record Card(int Cents, string Brand) : Payment(Cents);
}
