using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Serialization;
using static Barnabas.Client.Tests.Serialization.JsonShapes;

namespace Barnabas.Client.Tests.Serialization;

/// <summary>JSON invents and loses no value, for any shape of class and any options.</summary>
public sealed class JsonRoundTripTests
{
    private const int Values = 30;

    private static readonly Dictionary<string, JsonSerializerOptions?> Options = new()
    {
        ["none"] = null,
        ["web"] = JsonSerializerOptions.Web,
        ["strict"] = JsonSerializerOptions.Strict,
        ["own"] = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, IncludeFields = true, Converters = { new JsonStringEnumConverter() } },
        ["strict, no defaults"] = new(JsonSerializerOptions.Strict) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault },
        ["no nulls"] = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull },
        ["no defaults"] = new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault },
        ["generated"] = ShapeContext.Default.Options,
        ["generated, no defaults"] =
            new ShapeContext(new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault }).Options,
    };

    public static TheoryData<string> Names => [.. Options.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void What_is_written_is_read_back(string options) => Assert.All<Action<string, string?>>(
        [
            Check<Positional>, Check<Defaulted>, Check<PositionalStruct>, Check<GetOnlyStruct>, Check<Constructed>, Check<Settable>,
            Check<Initialized>, Check<Hidden>, Check<Inherited>, Check<Collections>, Check<Fields>, Check<Computed>, Check<Encapsulated>,
            Check<Nested>, Check<Polymorphic>,
        ],
        check => check(options, null));

    [Theory]
    [MemberData(nameof(Names))]
    public void What_cannot_be_read_back_is_refused_with_the_name_of_the_member(string options) => Assert.Multiple(
        () => Check<PrivateList>(options, "Lines"),
        () => Check<PrivateId>(options, "Id"),
        () => Check<Paired>(options, "Item1"),
        () => Check<Stacked>(options, "Undo"),
        () => Check<Page>(options, "Total"),
        () => Check<Pet>(options, "Age"));

    [Theory]
    [InlineData("none")]
    [InlineData("web")]
    [InlineData("own")]
    [InlineData("no nulls")]
    [InlineData("generated")]
    public void A_missing_parameter_is_unreadable(string options) => Assert.Multiple(
        () => AssertUnreadable<Positional>(options, """{"name":"a","amount":7}""", "Cents"),
        () => AssertUnreadable<Positional>(options, """{"cents":7}""", "Name"),
        () => AssertUnreadable<Positional>(options, """{"Name":"a","t":1,"T":2}""", "Cents"),
        () => AssertUnreadable<Positional>(options, "{}", "Cents"),
        () => AssertUnreadable<Constructed>(options, """{"name":"a"}""", "Cents"),
        () => AssertUnreadable<PositionalStruct>(options, """{"note":"a"}""", "Cents"),
        () => AssertUnreadable<GetOnlyStruct>(options, """{"name":"a"}""", "Cents"),
        () => AssertUnreadable<Polymorphic>(options, """{"first":{"$type":"card","brand":"a"},"others":[]}""", "Cents"));

    [Theory]
    [InlineData("none")]
    [InlineData("web")]
    [InlineData("no defaults")]
    [InlineData("generated")]
    public void A_class_that_has_grown_reads_old_records(string options)
    {
        const string Old = """{"name":"a","cents":7}""";

        Assert.Equal(new Positional("a", 7, null, null), Read<Positional>(options, Old));
        Assert.Equal(new Defaulted(7), Read<Defaulted>(options, Old));
        Assert.Equal(new PositionalStruct(7, null), Read<PositionalStruct>(options, Old));
        Assert.Equal(2, Read<Inherited>(options, Old).Version);
        Assert.Equal(1, Read<Initialized>(options, Old).Quantity);
        Assert.Equal("Settable('0', '1', 'USD', 'True')", RandomObjects.Print(Read<Settable>(options, """{"currency":"USD"}""")));
    }

    [Fact]
    public void A_reader_may_expect_that_writers_omit_zeros() =>
        Assert.Equal(new Positional("a", 0, null, null), Read<Positional>("no defaults", """{"name":"a"}"""));

    [Fact]
    public void A_writer_still_omits_what_a_reader_restores() => Assert.Equal(
        """{"quantity":0,"currency":null,"isOpen":true}""", Write("no defaults", new Settable { Quantity = 0, Currency = null }));

    [Theory]
    [InlineData("none")]
    [InlineData("web")]
    public void A_get_only_member_that_cannot_be_created_must_have_the_written_value(string options)
    {
        string json = Write(options, new Uncreatable { Cents = 7 });

        Assert.Equal(7, Read<Uncreatable>(options, json).Cents);
        var refusal = Assert.Throws<NotSupportedException>(() => Read<Uncreatable>(options, json.Replace("[1,2]", "[3]", StringComparison.Ordinal)));
        Assert.Contains("Steps", refusal.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void A_get_only_collection_keeps_its_comparer()
    {
        var read = Read<AnyCase>("none", """{"counts":{"Ab":1},"tags":["Ab"]}""");

        Assert.Equal(1, read.Counts["aB"]);
        Assert.True(read.Tags.Contains("aB"));
    }

    [Theory]
    [InlineData("no nulls")]
    [InlineData("no defaults")]
    public void Null_in_a_required_parameter_is_read_back(string options)
    {
        var value = new Positional(null!, 7, null, null);

        Assert.Equal(value, Read<Positional>(options, Write(options, value)));
    }

    [Fact]
    public void A_value_that_would_not_be_in_the_JSON_is_refused_by_the_writer()
    {
        Assert.Contains("Amount", Assert.Throws<NotSupportedException>(() => Write("none", new Opaque(7, null))).Message);
        Assert.Contains("Text", Assert.Throws<NotSupportedException>(() => Write("none", new Opaque(null, new StringBuilder("a")))).Message);
    }

    [Fact]
    public void Null_leaves_a_get_only_collection_as_it_is() => Assert.Empty(Read<Collections>("none", """{"lines":null}""").Lines);

    [Theory]
    [InlineData("none")]
    [InlineData("web")]
    [InlineData("own")]
    [InlineData("generated")]
    public void A_nested_object_without_a_matching_name_is_unreadable(string options)
    {
        const string Empty = """{"parts":{"a":{"amount":4250}}}""";
        var reader = ReaderOf<Collections>(options);
        Assert.Contains("none of the properties of Settable", Assert.Throws<JsonException>(() => Read(reader, Empty)).Message);

        Assert.Equal(7, Read(reader, """{"parts":{"a":{"amount":4250,"cents":7},"b":{}}}""").Parts["a"].Cents);

        Assert.Contains("none of the properties of Settable", Assert.Throws<JsonException>(() => Read(reader, Empty)).Message);
        AssertUnreadable<Collections>(options, """{"items":[{"name":"a","amount":1}]}""", "Cents");
        AssertUnreadable<Nested>(options, """{"order":{"amount":1},"carts":[]}""", "Inherited");
    }

    [Fact]
    public void Names_that_differ_only_in_case_hide_no_other_name() =>
        Assert.Equal(7, Read<Settable>("none", """{"Quantity":1,"quantity":2,"cents":7}""").Cents);

    /// <summary>Only <paramref name="refusable"/> may be refused. Computed members are no fields, and so are not compared.</summary>
    private static void Check<T>(string options, string? refusable)
    {
        var reader = ReaderOf<T>(options);
        for (int seed = 0; seed < Values; seed++)
        {
            var value = (T)new RandomObjects(seed).Create(typeof(T));
            try
            {
                string json = Write(options, value);
                string sent = RandomObjects.Print(value);
                string read = RandomObjects.Print(Read(reader, json));
                Assert.True(sent == read, $"{sent} was written as {json}, and read as {read}");
            }
            catch (NotSupportedException refusal) when (refusable is not null)
            {
                Assert.Contains(refusable, refusal.Message, StringComparison.OrdinalIgnoreCase);
            }
        }
    }

    private static void AssertUnreadable<T>(string options, string json, string name) =>
        Assert.Contains(name, Assert.Throws<JsonException>(() => Read<T>(options, json)).Message, StringComparison.OrdinalIgnoreCase);

    private static JsonTypeInfo<T>? GeneratedFor<T>(string options) =>
        (Options[options]?.TypeInfoResolver as JsonSerializerContext)?.GetTypeInfo(typeof(T)) as JsonTypeInfo<T>;

    private static IDeserializer<T?> ReaderOf<T>(string options) =>
        GeneratedFor<T>(options) is { } type ? Deserializers.Json(type) : Deserializers.Json<T>(Options[options]);

    private static T Read<T>(string options, string json) => Read(ReaderOf<T>(options), json);

    private static T Read<T>(IDeserializer<T?> reader, string json) =>
        reader.Deserialize(Encoding.UTF8.GetBytes(json), isNull: false, "orders", null)!;

    private static string Write<T>(string options, T value)
    {
        var writer = GeneratedFor<T>(options) is { } type ? Serializers.Json(type) : Serializers.Json<T>(Options[options]);
        var bytes = new ArrayBufferWriter<byte>();
        writer.Serialize(value, bytes, "orders", null);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }
}
