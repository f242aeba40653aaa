using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Barnabas.Client.Schemas.JsonValues;
using Barnabas.Client.Serialization;
using Barnabas.Schemas.Languages;
using Judge = Json.Schema;

namespace Barnabas.Client.Schemas.Tests;

public sealed class DerivedSchemaTests
{
    private static readonly Dictionary<string, Action<JsonSerializerOptions>> Settings = new()
    {
        ["defaults"] = static _ => { },
        ["no nulls"] = static options => options.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        ["no defaults"] = static options => options.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        ["no read-only properties"] = static options => options.IgnoreReadOnlyProperties = true,
        ["fields"] = static options => options.IncludeFields = true,
        ["kebab case"] = static options => options.PropertyNamingPolicy = JsonNamingPolicy.KebabCaseLower,
        ["quoted numbers"] = static options => options.NumberHandling = JsonNumberHandling.WriteAsString,
        ["named numbers"] = static options => options.NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        ["named enums"] = static options => options.Converters.Add(new JsonStringEnumConverter(JsonNamingPolicy.CamelCase)),
        ["required parameters"] = static options => options.RespectRequiredConstructorParameters = true,
        ["cut cycles"] = static options => options.ReferenceHandler = ReferenceHandler.IgnoreCycles,
        ["preserved references"] = static options => options.ReferenceHandler = ReferenceHandler.Preserve,
    };

    public static TheoryData<string> Names => [.. Settings.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void What_is_written_fits_the_schema(string setting)
    {
        JsonSerializerOptions options = new(JsonSerializerOptions.Default);
        Settings[setting](options);
        Note empty = new("1", null, 0);
        Node node = new();
        node.Children.Add(options.ReferenceHandler is null ? new Node() : node);

        object[] values =
        [
            empty,
            new[] { empty, null },
            new Lists([empty], [null, empty], [["a"]], [[null]], new Dictionary<string, string?> { ["a"] = null }, [null], [null, 1]),
            new Scalars(0, 1e30, null, DayOfWeek.Sunday, [null, DayOfWeek.Monday], default, new Point(0, [null]), (0, null), null, TimeSpan.FromDays(-1.5)),
            new List<Shape?> { null, new Shape(), new Circle(0, [null]) },
            new Marked(null, 0, "secret", 1),
            new Page<string?>([null], null),
            node,
            new Page<Unset>([default], default),
            new Page<FileAccess?>([FileAccess.Read, null], default(FileAccess)),
            new Page<Pet?>([new Dog(null, 0), new Cat(), null], new Dog("Rex", 1)),
            new Page<KeyValuePair<int, string?>>([default], default),
            new Page<Dictionary<DayOfWeek, HashSet<byte[]?>>>([], new() { [DayOfWeek.Monday] = [null, [1]] }),
            new Page<decimal?>([-0.5m, null], null),
            new Page<float>([1e-20f], float.MaxValue),
            new Quoted { Id = null, Count = 0, Sizes = [1], Rest = { ["more"] = 1 } },
        ];
        Assert.All(values, value =>
        {
            string schema = Derive(value.GetType(), options).Text;
            JsonElement written = JsonSerializer.SerializeToElement(value, value.GetType(), options);
            SchemaLanguages.Parse(SchemaType.Json, schema, []).ValidateAsNew();
            var judge = Judge.JsonSchema.FromText(schema, new Judge.BuildOptions { SchemaRegistry = new Judge.SchemaRegistry() });
            Assert.True(judge.Evaluate(written).IsValid, $"{written} does not fit {schema}");
        });
    }

    [Fact]
    public void A_schema_that_needs_no_widening_keeps_its_text_and_so_its_id()
    {
        DerivedSchema schema = Derive(typeof(Plain), JsonSerializerOptions.Web);

        Assert.Equal(schema.Exported, schema.Text);
    }

    [Fact]
    public async Task A_producer_that_may_not_register_keeps_the_version_of_an_earlier_release()
    {
        await using TestRegistry registry = new();
        await registry.RegisterAsync("orders-value", Derive(typeof(Point), JsonSerializerOptions.Default).Exported, SchemaType.Json);
        var serializer = Serializers.JsonSchema<Point>(registry: registry.Options with { AutoRegisterSchemas = false });

        Assert.Equal(1, (await TestRegistry.WriteAsync(serializer, new Point(1, ["a"])))[4]);
        Assert.Equal(1, (await TestRegistry.WriteAsync(serializer, new Point(1, [null])))[4]);
        Assert.Equal(2, (await TestRegistry.WriteAsync(Serializers.JsonSchema<Point>(registry: registry.Options), new Point(1, [null])))[4]);
    }

    [Fact]
    public async Task Keys_keep_the_id_of_an_earlier_release_and_so_their_partition()
    {
        await using TestRegistry registry = new();
        await registry.RegisterAsync("orders-key", Derive(typeof(Point), JsonSerializerOptions.Default).Exported, SchemaType.Json);
        var serializer = Serializers.JsonSchema<Point>(registry: registry.Options);
        Point key = new(1, ["é+", null]);

        byte[] bytes = await TestRegistry.WriteAsync(serializer, key, part: RecordPart.Key);

        Assert.Equal([0, 0, 0, 0, 1, .. JsonSerializer.SerializeToUtf8Bytes(key)], bytes);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(210)]
    public async Task Keys_of_a_new_topic_get_the_id_that_an_earlier_release_gave_to_another(int otherSubjects)
    {
        await using TestRegistry registry = new();
        await registry.RegisterAsync("payments-key", Derive(typeof(Point), JsonSerializerOptions.Default).Exported, SchemaType.Json);
        for (int i = 0; i < otherSubjects; i++)
        {
            await registry.RegisterAsync($"a{i}-value", "{}", SchemaType.Json);
        }

        Assert.Equal(1, await KeyIdAsync(registry));
    }

    [Fact]
    public async Task Keys_without_a_past_get_the_wider_schema_and_keep_it()
    {
        await using TestRegistry registry = new();
        DerivedSchema schema = Derive(typeof(Point), JsonSerializerOptions.Default);
        await registry.RegisterAsync("points-value", schema.Text, SchemaType.Json);
        Assert.Equal(1, await KeyIdAsync(registry));

        await registry.RegisterAsync("payments-key", schema.Exported, SchemaType.Json);
        Assert.Equal(1, await KeyIdAsync(registry));
    }

    private static async Task<int> KeyIdAsync(TestRegistry registry)
    {
        var serializer = Serializers.JsonSchema<Point>(registry: registry.Options);
        return (await TestRegistry.WriteAsync(serializer, new Point(1, ["a"]), part: RecordPart.Key))[4];
    }

    private static DerivedSchema Derive(Type type, JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        return new DerivedSchema(options.GetTypeInfo(type));
    }

    private sealed record Note(string Id, string? Text, int Count);

    private sealed record Plain(List<Note> Notes, Dictionary<string, string[]> Tags, int?[] Counts, Plain? Parent);

    private sealed record Lists(
        List<Note> Notes, Note?[] Gaps, List<List<string>> Words, List<List<string?>> Cells,
        IReadOnlyDictionary<string, string?> Tags, ImmutableArray<Uri?>? Links, int?[] Counts);

    private sealed record Scalars(
        decimal Price, double Mass, double? Speed, DayOfWeek Day, DayOfWeek?[] Days, Guid Id, Point? At, (int, string?) Pair, object? Any, TimeSpan Age);

    private readonly record struct Point(int X, string?[] Labels);

    private sealed record Page<T>(List<T> Items, T First);

    private sealed record Marked(
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Count,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)] string Secret,
        int Fixed)
    {
        public int Fixed { get; } = Fixed;
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    private record Shape;

    private sealed record Circle(int Radius, List<string?> Labels) : Shape;

    private enum Unset
    {
        First = 1,
    }

    [JsonDerivedType(typeof(Dog), 1)]
    [JsonDerivedType(typeof(Cat))]
    private abstract record Pet(string? Name);

    private sealed record Dog(string? Name, int Age) : Pet(Name);

    private sealed record Cat() : Pet("Tom");

    private sealed class Quoted
    {
        public required string? Id { get; init; }

        [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
        public required long Count { get; init; }

        [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
        public List<int> Sizes { get; init; } = [];

        [JsonExtensionData]
        public Dictionary<string, object> Rest { get; init; } = [];
    }

    private sealed class Node
    {
        public List<Node> Children { get; } = [];
    }
}
